/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * clusterd-agent-probe --state-dir DIR: looks once into what the daemon asks for on descriptor 3,
 * what this node is or how it reaches the others, whether two names are one disk here, or what a
 * log or the header of an image says, whether a definition could start, or how an earlier boot
 * ended, reports it, and ends. With --tell it writes its findings to stdout, for people.
 */
#include <errno.h>
#include <pthread.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "agents/common/addresses.h"
#include "agents/common/serve.h"
#include "agents/probe/host_devices.h"
#include "agents/probe/last_words.h"
#include "agents/probe/log_part.h"
#include "agents/vm/definition_trial.h"
#include "agents/vm/image_headers.h"
#include "agents/vm/same_disk.h"
#include "base/cleanup.h"
#include "base/mem.h"
#include "migrate/libvirt/stable_name.h"
#include "validate/probe/probe.h"
#include "wire/limits.h"
#include "wire/message.h"
#include "wire/schema.pb-c.h"
#include "wire/utf8.h"

/* Never freed: a thread that still looks up a name reads it until the process is gone. */
static const struct probe_peer *peers_of(const Wire__Survey *request)
{
	static struct probe_peer *peers;
	static Wire__Survey *survey;

	survey = wire_dup(&request->base);
	peers = mem_new_array(struct probe_peer, survey->n_peers);
	for (size_t i = 0; i < survey->n_peers; i++) {
		const Wire__SurveyPeer *from = survey->peers[i];
		struct probe_port *ports = mem_new_array(struct probe_port, from->n_ports);

		for (size_t k = 0; k < from->n_ports; k++)
			ports[k] = (struct probe_port){ from->ports[k]->address,
							from->ports[k]->use,
							(uint16_t)from->ports[k]->port };
		peers[i] = (struct probe_peer){ from->name, from->addresses, from->n_addresses,
						ports, from->n_ports };
	}
	return peers;
}

/* One of the probes that wait for other nodes, and therefore run in parallel. */
struct probe_job {
	void (*run)(struct probe_job *probe_job);
	const struct probe_place *place;
	const struct probe_peer *peers;
	size_t peers_n;
	struct findings findings;
	pthread_t thread;
	bool is_apart;				/* else there is no thread for it */
};

static void go_for_ports(struct probe_job *probe_job)
{
	probe_ports(probe_job->place, probe_job->peers, probe_job->peers_n, &probe_job->findings);
}

static void go_for_names(struct probe_job *probe_job)
{
	probe_names(probe_job->peers, probe_job->peers_n, &probe_job->findings);
}

static void go_for_twins(struct probe_job *probe_job)
{
	probe_twins(probe_job->place, &probe_job->findings);
}

static void *run_errand(void *context)
{
	struct probe_job *probe_job = context;

	probe_job->run(probe_job);
	return NULL;
}

static void look_at_peers(const struct probe_place *place, const Wire__Survey *survey,
			  struct findings *findings)
{
	struct probe_job errands[] = { { .run = go_for_ports }, { .run = go_for_names },
				       { .run = go_for_twins } };
	const struct probe_peer *peers = peers_of(survey);

	for (size_t i = 0; i < ARRAY_SIZE(errands); i++) {
		struct probe_job *one = &errands[i];

		one->place = place;
		one->peers = peers;
		one->peers_n = survey->n_peers;
		one->is_apart = pthread_create(&one->thread, NULL, run_errand, one) == 0;
		if (!one->is_apart)
			one->run(one);
	}
	for (size_t i = 0; i < ARRAY_SIZE(errands); i++) {
		struct probe_job *one = &errands[i];

		if (one->is_apart)
			pthread_join(one->thread, NULL);
		for (size_t k = 0; k < one->findings.n; k++)
			findings_add(findings, one->findings.items[k].name,
				     one->findings.items[k].of, "%s",
				     one->findings.items[k].value);
		findings_free(&one->findings);
	}
	probe_bridges(place, findings);
}

static void measure_speed(const struct probe_place *place, const Wire__Survey *survey,
			  struct findings *findings)
{
	const struct probe_peer *peers = peers_of(survey);

	for (size_t i = 0; i < survey->n_peers; i++)
		if (survey->peers[i]->is_next)
			probe_speed(place, &peers[i], findings);
}

static void probes_run(const struct probe_place *place, const Wire__Survey *survey,
		       struct findings *findings)
{
	switch (survey->subject) {
	case WIRE__SURVEY__SUBJECT__NETWORK:
		probe_links(place, findings);
		return;
	case WIRE__SURVEY__SUBJECT__PORTS:
		look_at_peers(place, survey, findings);
		return;
	case WIRE__SURVEY__SUBJECT__ECHO:
		probe_echo(findings);
		return;
	case WIRE__SURVEY__SUBJECT__SPEED:
		measure_speed(place, survey, findings);
		return;
	case WIRE__SURVEY__SUBJECT__SETUP:
		probe_system(place, findings);
		probe_hardware(place, findings);
		probe_adapters(place, findings);
		probe_bridges(place, findings);
		return;
	default:
		probe_system(place, findings);
		probe_hardware(place, findings);
		probe_adapters(place, findings);
		probe_bridges(place, findings);
		probe_power(place, findings);
		probe_crash_logs(place, findings);
		probe_disk(place, findings);
		probe_logins(place, findings);
	}
}

/* ---------------------------------------------------------------- for the daemon */

/* Text from devices and files may be anything; frames take only clean text of limited length. */
static void set_clean(char **field, const char *text)
{
	_cleanup_(freep) char *copy = mem_strndup(text, WIRE_STRING_MAX);

	for (char *c = copy; *c; c++)
		if (*c < ' ' || *c > '~')
			*c = '?';
	wire_set(field, copy);
}

static Wire__Seen *findings_to_reply(Wire__Survey__Subject subject, const struct findings *findings)
{
	Wire__Seen *seen = wire_new(&wire__seen__descriptor);
	size_t most = wire_list_max(&wire__seen__descriptor, "findings");

	seen->subject = subject;
	seen->findings = mem_new_array(Wire__Finding *, findings->n);
	for (size_t i = 0; i < findings->n && i < most; i++) {
		Wire__Finding *finding = wire_new(&wire__finding__descriptor);

		wire_set(&finding->name, findings->items[i].name);
		set_clean(&finding->of, findings->items[i].of);
		set_clean(&finding->value, findings->items[i].value);
		seen->findings[seen->n_findings++] = finding;
	}
	return seen;
}

static int answer_same_disk(struct channel *channel, uint64_t id, const Wire__SameDisk *request)
{
	_cleanup_(freep) char *lasting = request->disk[0] == '/'
						 ? stable_name_name("", request->disk)
						 : same_disk_pool_path(request);
	Wire__AgentReply reply = WIRE__AGENT_REPLY__INIT;

	reply.same_disk = same_disk_find(request);
	if (lasting)
		reply.lasting = lasting;
	return channel_send(channel, FRAME_AGENT_REPLY, id, &reply.base);
}

static int answer_trial(struct channel *channel, uint64_t id, const Wire__Trial *request)
{
	_cleanup_(buf_free) struct buf why = { 0 };
	_cleanup_(freep) char *line = NULL;
	Wire__AgentReply reply = WIRE__AGENT_REPLY__INIT;

	reply.code = trial_run(request, &why);
	reply.text = line = mem_strndup(buf_str(&why), WIRE_STRING_MAX);
	wire_text_repair(line);
	wire_text_line(line);
	return channel_send(channel, FRAME_AGENT_REPLY, id, &reply.base);
}

static int answer_inquiry(struct channel *channel, uint64_t id, const Wire__Inquiry *request)
{
	_cleanup_(wire_freep) Wire__AgentReply *reply = wire_new(&wire__agent_reply__descriptor);

	reply->found = wire_new(&wire__inquiry_report__descriptor);
	reply->found->last_words = last_words_read("", request);
	return channel_send(channel, FRAME_AGENT_REPLY, id, &reply->base);
}

/* The daemon ends this process when it has all the answers that it needs. */
static int probe_request_answer(struct channel *channel, uint64_t id,
				const Wire__AgentRequest *request, void *context)
{
	const struct probe_place *place = context;
	const Wire__Survey *survey = request->survey;
	_cleanup_(findings_free) struct findings findings = { 0 };
	Wire__AgentReply reply = WIRE__AGENT_REPLY__INIT;
	int r;

	if (request->body_case == WIRE__AGENT_REQUEST__BODY_SAME_DISK)
		return answer_same_disk(channel, id, request->same_disk);
	if (request->body_case == WIRE__AGENT_REQUEST__BODY_TRIAL)
		return answer_trial(channel, id, request->trial);
	if (request->body_case == WIRE__AGENT_REQUEST__BODY_INQUIRY)
		return answer_inquiry(channel, id, request->inquiry);
	if (request->body_case != WIRE__AGENT_REQUEST__BODY_SURVEY)
		return 0;
	if (survey->subject == WIRE__SURVEY__SUBJECT__HOST)
		findings_add(&findings, "clock", "", "%llu", (unsigned long long)survey->heard_ms);
	if (survey->log) {
		reply.seen = log_part_read(survey->log, NULL);
	} else if (survey->images) {
		reply.seen = image_headers_read(survey->images);
	} else if (survey->subject == WIRE__SURVEY__SUBJECT__HOST_DEVICES) {
		_cleanup_(argv_free) struct argv addressed = { 0 };

		addresses_interfaces(&addressed);
		reply.seen = host_devices_list(place->root, &addressed);
	} else {
		probes_run(place, survey, &findings);
		reply.seen = findings_to_reply(survey->subject, &findings);
	}
	r = channel_send(channel, FRAME_AGENT_REPLY, id, &reply.base);
	wire_free(reply.seen);
	return r;
}

/* ---------------------------------------------------------------- for people */

static int tell_people(const struct probe_place *place)
{
	_cleanup_(findings_free) struct findings findings = { 0 };
	Wire__Survey survey = WIRE__SURVEY__INIT;

	/* But for LUNS, which are another agent's, and what is a load. */
	for (int i = WIRE__SURVEY__SUBJECT__HOST; i <= WIRE__SURVEY__SUBJECT__ECHO; i++) {
		survey.subject = (Wire__Survey__Subject)i;
		probes_run(place, &survey, &findings);
	}
	for (size_t i = 0; i < findings.n; i++)
		printf("%s\t%s\t%s\n", findings.items[i].name, findings.items[i].of,
		       findings.items[i].value);
	return 0;
}

int main(int argc, char **argv)
{
	struct probe_place place = { "", CLUSTERD_STATE_DIR, getppid() };
	bool for_people = argc > 1 && strcmp(argv[argc - 1], "--tell") == 0;
	struct channel *channel;
	int r;

	argc -= for_people;
	if (argc == 3 && strcmp(argv[1], "--state-dir") == 0)
		place.state_dir = argv[2];
	if (for_people)
		return tell_people(&place);
	signal(SIGPIPE, SIG_IGN);
	if ((argc != 1 && argc != 3) || channel_new(CHANNEL_FD, &channel) < 0) {
		fprintf(stderr, "usage: clusterd-agent-probe [--state-dir DIR] [--tell] (without "
				"--tell it is started by clusterd, which talks to it on descriptor "
				"3)\n");
		return 2;
	}
	r = serve_requests(channel, "probe", probe_request_answer, &place);
	if (r < 0 && r != -EPIPE)
		fprintf(stderr, "agent kind=probe ended reason=\"%s\"\n", strerror(-r));
	channel_free(channel);
	return r == -EPIPE ? 0 : 1;
}
