# SPDX-License-Identifier: GPL-2.0-or-later
"""Checks the answers of a gate against its OpenAPI document.

gate_schemas.py DOCUMENT ANSWERS checks a file with a line [method, path, status, type, content] for each answer.
"""
import json
import re
import sys
from pathlib import Path
from typing import Any

import jsonschema


def closed(schema: Any) -> Any:
    """The document allows unknown fields, because later versions add some. This version must describe all that it sends."""
    if isinstance(schema, list):
        return [closed(item) for item in schema]
    if not isinstance(schema, dict):
        return schema
    copy = {key: closed(value) for key, value in schema.items()}
    return {"additionalProperties": False, **copy} if "properties" in schema else copy


class Document:
    def __init__(self, document: dict[str, Any]) -> None:
        self.paths = document["paths"]
        self.components = closed(document["components"])
        for schema in self.components["schemas"].values():
            jsonschema.Draft202012Validator.check_schema(schema)

    def operation(self, method: str, path: str) -> Any:
        for template, methods in self.paths.items():
            pattern = re.sub(r"{\w+}", "[^/]+", re.sub("{id}|{label}", ".+", template))
            if re.fullmatch(pattern, path.split("?")[0]):
                return methods.get(method.lower())
        return None

    def check_value(self, where: str, schema: Any, value: Any) -> None:
        errors = list(jsonschema.Draft202012Validator({**schema, "components": self.components}).iter_errors(value))
        causes = [cause for error in errors for cause in error.context or [error]]
        assert not errors, (where, [f"{cause.json_path}: {cause.message[-200:]}" for cause in causes[:8]])

    def check(self, method: str, path: str, status: int, content_type: str, content: bytes) -> None:
        where = f"{method} {path} {status}"
        responses = self.operation(method, path)["responses"] if status < 400 else {str(status): self.components["responses"]["Error"]}
        assert content_type in responses.get(str(status), {}).get("content", {}), f"{where} with {content_type} is not described"
        values = [json.loads(line) for line in content.splitlines()] if "json" in content_type else [content.decode()]
        assert values, f"{where} has no content"
        for value in values:
            self.check_value(where, responses[str(status)]["content"][content_type]["schema"], value)


def main(document_path: str, answers_path: str) -> None:
    document = Document(json.loads(Path(document_path).read_text()))
    answers = [json.loads(line) for line in Path(answers_path).read_text().splitlines()]
    assert answers, "there are no answers"
    for method, path, status, content_type, content in answers:
        document.check(method, path, status, content_type, content.encode())


if __name__ == "__main__":
    main(*sys.argv[1:])
