# SPDX-License-Identifier: GPL-2.0-or-later
"""Stops a process at the moment when it receives a signal. Until then it works as usual.

hold_signal.py PID SIGNAL: it prints "armed", and later "held". It ends with the process, which only SIGKILL can end then.
"""
import ctypes
import os
import signal
import sys

PTRACE_CONT, PTRACE_SEIZE = 7, 0x4206
LIBC = ctypes.CDLL(None, use_errno=True)


def ptrace(request: int, pid: int, data: int) -> None:
    if LIBC.ptrace(request, pid, None, ctypes.c_void_p(data)) < 0:
        raise OSError(ctypes.get_errno(), os.strerror(ctypes.get_errno()))


def hold(pid: int, awaited: signal.Signals) -> None:
    ptrace(PTRACE_SEIZE, pid, 0)
    print("armed", flush=True)
    while os.WIFSTOPPED(status := os.waitpid(pid, 0)[1]):
        if os.WSTOPSIG(status) == awaited:
            print("held", flush=True)
        else:
            ptrace(PTRACE_CONT, pid, os.WSTOPSIG(status))


if __name__ == "__main__":
    hold(int(sys.argv[1]), signal.Signals["SIG" + sys.argv[2]])
