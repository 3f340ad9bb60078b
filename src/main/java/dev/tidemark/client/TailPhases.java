package dev.tidemark.client;

import dev.tidemark.client.wire.Fetch;
import dev.tidemark.client.wire.Ids;
import dev.tidemark.client.wire.JsonFields;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.Future;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Reads one tail of a spread stream from the members' owners, in two phases: first the keys of all members, then the payloads of the newest N. Each phase has
 * one request for each owner. Runs on the caller's thread.
 *
 * <p>If an owner fails at once, the attempt ends, and the server merges instead. After a later failure that would double the wait, so the same request goes to
 * a second node. The second node is also asked for the keys of a silent owner. Only its response shows if the owner is paused, or just unreachable from this
 * client.
 */
final class TailPhases {
    /** Time after which an owner counts as slow. */
    private static final long SLOW_MS = 400;
    /** Least time for a phase, even if the earlier steps have used up the timeout. */
    private static final long LATE_MS = 400;
    /** Time beyond the server's timeout, for the response of a node that has itself waited for a member. */
    private static final long GRACE_MS = 100;

    /** Time for which the caller's thread reads the responses itself. Slower ones get a thread each. */
    private static final long PROMPT_MS = 20;

    /** Ends an attempt, so that the server is asked to merge. */
    static final class GivenUp extends Exception {
        private static final long serialVersionUID = 1L;

        GivenUp() {
            super(null, null, false, false);
        }
    }

    /** A request about some members, with its tries and its response. */
    private static final class MemberQuery {
        final Http owner;
        final List<Integer> members;
        final Map<String, String> query;
        final List<Sent> sent = new ArrayList<>(2);
        int failures;

        @Nullable
        Reply responded;

        MemberQuery(Http owner, List<Integer> members, Map<String, String> query) {
            this.owner = owner;
            this.members = members;
            this.query = query;
        }

        boolean isOpen() {
            return responded == null && failures < sent.size();
        }
    }

    /** One try of a request, at one node. */
    private final class Sent {
        final MemberQuery question;
        final Http node;
        final HttpRequest.Builder request;

        /** Null unless the caller's thread has sent the request. */
        @Nullable
        Fetch fetch;

        @Nullable
        Future<?> thread;

        Sent(MemberQuery question, Http node) {
            this.question = question;
            this.node = node;
            request = node.request(question.query, "streams", stream, "tail");
        }

        /** Waits for the response on another thread. */
        void aside(long untilNs, BlockingQueue<Reply> replies) {
            // The request outlasts the phase, so that silence isn't mistaken for a failure.
            Duration within = Duration.ofNanos(Math.max(0, untilNs - nodes.time.nowNs()) + ns(LATE_MS));
            String generation = layout.generation();
            thread = Nodes.inBackground(() ->
                    replies.add(reply(() -> node.finish(fetch, request, within).body(), generation)));
        }

        Reply reply(Supplier<byte[]> body, String generation) {
            try {
                return new Reply(question, node, fields(body.get(), generation), null);
            } catch (TidemarkException e) {
                return new Reply(question, node, NO_FIELDS, e);
            }
        }

        void end() {
            if (fetch != null) {
                fetch.abandon();
            }
            if (thread != null && (question.responded == null || question.sent.size() > 1)) {
                thread.cancel(true);
            }
        }
    }

    /** A node's response, or a failure without fields. */
    private record Reply(
            MemberQuery question,
            Http node,
            JsonFields fields,
            @Nullable TidemarkException failure) {}

    private static final JsonFields NO_FIELDS = JsonFields.of(new byte[] {'{', '}'});

    private final Nodes nodes;
    private final String stream;
    private final Map<Http, List<Integer>> owners;
    private final boolean isLayoutFresh;
    private final long slowNs;
    private final long endNs;
    private SpreadLayout layout;

    /**
     * @param owners the members of each node
     * @param beganNs beginning of the try, which may have asked for the layout first
     * @param within greatest time of the try
     */
    TailPhases(
            Nodes nodes,
            String stream,
            SpreadLayout layout,
            Map<Http, List<Integer>> owners,
            long beganNs,
            Duration within) {
        this.nodes = nodes;
        this.stream = stream;
        this.layout = layout;
        this.owners = owners;
        isLayoutFresh = layout.receivedNs() - beganNs > 0;
        long timeoutNs = Math.min(ns(layout.timeoutMs() + GRACE_MS), within.toNanos());
        slowNs = nodes.time.nowNs() + Math.min(ns(SLOW_MS), timeoutNs / 4);
        endNs = beganNs + timeoutNs;
    }

    private static long ns(long ms) {
        return TimeUnit.MILLISECONDS.toNanos(ms);
    }

    /** The layout, updated with the owners that the responses have named. */
    SpreadLayout layout() {
        return layout;
    }

    /**
     * @throws JsonFields.Malformed if a response doesn't have the expected form
     */
    Tail read(int n) throws GivenUp {
        List<MemberQuery> queries = new ArrayList<>();
        owners.forEach((owner, members) -> {
            Map<String, String> query = new LinkedHashMap<>();
            query.put("member", members.stream().map(String::valueOf).collect(Collectors.joining(",")));
            query.put("n", Integer.toString(n));
            query.put("keys", "true");
            queries.add(new MemberQuery(owner, members, query));
        });
        List<Reply> replies = ask(queries, true);
        if (replies.isEmpty() && queries.stream().noneMatch(MemberQuery::isOpen)) {
            throw new GivenUp();
        }
        Map<Integer, JsonFields> keys = new HashMap<>();
        for (Reply reply : replies) {
            Map<Integer, JsonFields> members = layout.members(reply.fields);
            keys.putAll(members);
            if (!members.isEmpty() && !reply.node.equals(reply.question.owner)) {
                nodes.avoid(reply.question.owner);
            }
        }
        layout = layout.corrected(keys);
        return fetch(new TailChoice(layout.generation(), layout.owners().size(), n, layout.bytesMax(), keys), replies);
    }

    /** Fetches each member's chosen events from the node that returned its keys. */
    private Tail fetch(TailChoice choice, List<Reply> keys) throws GivenUp {
        Map<Integer, TailChoice.Run> runs = choice.runs();
        List<MemberQuery> queries = new ArrayList<>();
        for (Reply reply : keys) {
            List<Integer> winners =
                    reply.question.members.stream().filter(runs::containsKey).toList();
            // A node divides the size limit evenly among the members of a request.
            if (winners.stream().map(runs::get).anyMatch(run -> run.bytes() >= layout.bytesMax() / winners.size())) {
                winners.forEach(member -> queries.add(between(reply.node, List.of(member), runs)));
            } else if (!winners.isEmpty()) {
                queries.add(between(reply.node, winners, runs));
            }
        }
        Map<Long, byte[]> payloads = new HashMap<>();
        Set<Integer> silent = new HashSet<>(runs.keySet());
        for (Reply reply : ask(queries, false)) {
            reply.fields.array("events").forEach(event -> payloads.put(EventHead.id(event), event));
            reply.question.members.forEach(silent::remove);
            silent.addAll(reply.fields.integers("missing_members"));
        }
        return choice.tail(payloads, silent);
    }

    private static MemberQuery between(Http node, List<Integer> members, Map<Integer, TailChoice.Run> runs) {
        String pairs = members.stream()
                .map(runs::get)
                .map(run -> Ids.text(run.first()) + "-" + Ids.text(run.last()))
                .collect(Collectors.joining(","));
        return new MemberQuery(node, members, Map.of("between", pairs));
    }

    // ---- one phase

    /**
     * Sends all requests at once, and returns the responses that come in time.
     *
     * @param hedges true to ask a second node if an owner is slow
     */
    private List<Reply> ask(List<MemberQuery> queries, boolean hedges) throws GivenUp {
        BlockingQueue<Reply> replies = new LinkedBlockingQueue<>();
        long untilNs = nodes.time.nowNs() + Math.max(ns(LATE_MS), endNs - nodes.time.nowNs());
        List<Reply> answers = new ArrayList<>();
        try {
            askOwners(queries, untilNs, replies);
            boolean beforeHedge = hedges;
            while (queries.stream().anyMatch(MemberQuery::isOpen)) {
                Reply reply = replies.poll((beforeHedge ? slowNs : untilNs) - nodes.time.nowNs(), TimeUnit.NANOSECONDS);
                if (reply == null && !beforeHedge) {
                    break;
                } else if (reply == null) {
                    beforeHedge = false;
                    queries.forEach(question -> sendAgain(question, untilNs, replies));
                } else if (reply.question.responded == null && reply.failure == null) {
                    reply.question.responded = reply;
                    answers.add(reply);
                } else if (reply.question.responded == null && reply.failure != null) {
                    failed(reply, reply.failure);
                    sendAgain(reply.question, untilNs, replies);
                }
            }
            return answers;
        } catch (InterruptedException e) {
            throw Http.interrupted(e);
        } finally {
            queries.forEach(question -> question.sent.forEach(Sent::end));
        }
    }

    /** Sends all requests before reading any response. */
    private void askOwners(List<MemberQuery> queries, long untilNs, BlockingQueue<Reply> replies) {
        List<Sent> begun = new ArrayList<>();
        for (MemberQuery question : queries) {
            Sent sent = sent(question, question.owner);
            sent.fetch = sent.node.tryToBegin(sent.request);
            if (sent.fetch != null) {
                begun.add(sent);
            } else {
                sent.aside(untilNs, replies);
            }
        }
        long promptNs = System.nanoTime() + ns(PROMPT_MS);
        for (Sent sent : begun) {
            HttpResponse<byte[]> response = Objects.requireNonNull(sent.fetch).poll(promptNs);
            if (response != null && response.statusCode() == 200) {
                replies.add(sent.reply(response::body, layout.generation()));
            } else {
                sent.aside(untilNs, replies);
            }
        }
    }

    private void failed(Reply reply, TidemarkException failure) throws GivenUp {
        reply.question.failures++;
        if (reply.node.equals(nodes.home)) {
            if (!failure.retryable()) {
                throw new GivenUp();
            }
            return;
        }
        // A refusal usually means that the stream was deleted. If the layout is new, another server has that address.
        if (failure.retryable() ? failure.status() == 0 : isLayoutFresh) {
            nodes.avoid(reply.node);
        }
        if (nodes.time.nowNs() - slowNs < 0) {
            throw new GivenUp();
        }
    }

    /** Repeats a request at the client's own URL, or at another owner if that URL was asked first. */
    private void sendAgain(MemberQuery question, long untilNs, BlockingQueue<Reply> replies) {
        Http second = question.owner.equals(nodes.home)
                ? owners.keySet().stream()
                        .filter(node -> !node.equals(nodes.home))
                        .findFirst()
                        .orElse(null)
                : nodes.home;
        if (second != null && question.responded == null && question.sent.size() == 1) {
            sent(question, second).aside(untilNs, replies);
        }
    }

    private Sent sent(MemberQuery question, Http node) {
        Sent sent = new Sent(question, node);
        question.sent.add(sent);
        return sent;
    }

    /** Parses a response, and throws unless it is about this generation of the stream. */
    static JsonFields fields(byte[] result, String generation) {
        return TidemarkException.parsing("the answer isn't about this stream", () -> {
            JsonFields fields = JsonFields.of(result);
            if (!generation.equals(fields.text("generation"))) {
                throw new JsonFields.Malformed("another generation");
            }
            return fields;
        });
    }
}
