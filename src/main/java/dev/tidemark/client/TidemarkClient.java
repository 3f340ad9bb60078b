package dev.tidemark.client;

import dev.tidemark.client.wire.BytesBody;
import dev.tidemark.client.wire.JsonFields;
import dev.tidemark.client.wire.NetworkRules;
import dev.tidemark.client.wire.SocketHttpClient;
import dev.tidemark.client.wire.UserInfo;
import java.io.InputStream;
import java.net.URI;
import java.net.URISyntaxException;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.time.Instant;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A client of one Tidemark server or cluster. Thread-safe. Unused connections end by themselves, so only a program that uses {@link Producer#send} has to close
 * its client.
 *
 * <p>Calls block the caller's thread. A failed call is retried while that can help, with growing pauses and jitter, until {@link Builder#deadline}. A call that
 * still fails throws {@link TidemarkException}. Only {@link #subscribe} and {@link #consume} call back, each on a thread of its own.
 */
public final class TidemarkClient implements AutoCloseable {
    private static final Predicate<TidemarkException> ALWAYS = failed -> true;

    private final Http http;
    private final RetryPolicy retryPolicy;
    private final Tails tails;
    private final ManyWriter many;
    private final ProducerResources resources;
    private final Predicate<AppendCall> joins;

    private TidemarkClient(Builder builder, Time time) {
        http = new Http(
                builder.base, new Credentials(builder.token, builder.tokens), builder.rules, builder.httpClient);
        Duration responseWithin = Objects.requireNonNullElse(builder.responseWithin, builder.rules.response());
        retryPolicy = new RetryPolicy(
                time, builder.rules, builder.elastic(), builder.deadline, responseWithin, builder.retryIf);
        Nodes nodes = new Nodes(http, time, builder.direct);
        tails = new Tails(nodes);
        many = new ManyWriter(http, retryPolicy);
        boolean shares = builder.shareRequests;
        SharedRequests sharedRequests = new SharedRequests(http, time, retryPolicy, shares);
        resources = new ProducerResources(
                nodes, retryPolicy, sharedRequests, new SendBuffer(builder.bufferBytes, builder.deadline, time));
        boolean callersDecide = !ALWAYS.equals(builder.retryIf);
        joins = call -> call.sent != null || (shares && !callersDecide);
    }

    /**
     * Creates a client of the server at a URL such as {@code http://127.0.0.1:8440}.
     *
     * @throws IllegalArgumentException if {@code url} isn't such a URL
     */
    public static TidemarkClient at(String url) {
        return builder(url).build();
    }

    /**
     * Returns a builder for a client with other settings than those of {@link #at}.
     *
     * @throws IllegalArgumentException if {@code url} isn't a URL as for {@link #at}
     */
    public static Builder builder(String url) {
        return new Builder(url);
    }

    /** The settings of a client. Not thread-safe. */
    public static final class Builder {

        private final URI base;
        private @Nullable String token;
        private @Nullable Supplier<String> tokens;
        private @Nullable HttpClient httpClient;
        private Duration deadline = Duration.ofSeconds(30);
        private boolean hasOwnDeadline;
        private @Nullable Duration responseWithin;
        private NetworkRules rules = NetworkRules.USUAL;
        private Predicate<TidemarkException> retryIf = ALWAYS;
        private boolean direct = true;
        private boolean shareRequests = true;
        private long bufferBytes = 32 << 20;

        private Builder(String url) {
            String message = "'" + UserInfo.hidden(url) + "' isn't a URL such as http://127.0.0.1:8440";
            try {
                base = new URI(UserInfo.removed(url).replaceAll("/+$", ""));
            } catch (URISyntaxException e) {
                // The cause would quote the URL.
                throw new IllegalArgumentException(message + ": " + e.getReason());
            }
            String password = UserInfo.password(url);
            token = password.matches(Credentials.TOKEN) ? password : null;
            boolean isHttp = "http".equals(base.getScheme()) || "https".equals(base.getScheme());
            boolean hasHost = base.getHost() != null || Http.hostWithUnderscore(base) != null;
            if (isHttp && !hasHost && String.valueOf(base.getRawAuthority()).contains("_")) {
                throw new IllegalArgumentException(message + "; Java can't check a certificate for a host name with _");
            }
            if (!isHttp || !hasHost || base.getRawQuery() != null || base.getRawFragment() != null) {
                throw new IllegalArgumentException(message);
            }
        }

        /** Sets the token, which is sent as {@code Authorization: Bearer …}. The default is the URL's password, if it has one. */
        public Builder token(String token) {
            if (!token.matches(Credentials.TOKEN)) {
                throw new IllegalArgumentException("the token has characters that no token has");
            }
            this.token = token;
            tokens = null;
            return this;
        }

        /**
         * Sets a supplier of tokens that expire. The supplier is called by one thread at a time: before the first request, after each 401, at most once a
         * second after a 403, and after {@link TidemarkClient#renewToken}. If it throws, or returns something that is no token, the call is retried.
         */
        public Builder token(Supplier<String> tokens) {
            this.tokens = Objects.requireNonNull(tokens);
            token = null;
            return this;
        }

        /**
         * Sets the JDK client for all requests, for example one with its own trust store or proxy. Without one, small calls such as appends,
         * tails and takes use blocking sockets on the caller's thread, which is faster.
         */
        public Builder httpClient(HttpClient httpClient) {
            this.httpClient = httpClient;
            return this;
        }

        /** Limits the time of a call, all tries together. The default is 30 s, and the time that a slow line takes for the body. */
        public Builder deadline(Duration deadline) {
            this.deadline = positive(deadline);
            hasOwnDeadline = true;
            return this;
        }

        /**
         * Limits the time that one try waits for its response. The default is 10 s, and a second for each 10 kB of the body. Choose far less than the deadline,
         * or one lost response uses up all the time. A read with a filter waits 5 s longer, because a search may be silent for that long.
         */
        public Builder answerWithin(Duration answerWithin) {
            this.responseWithin = positive(answerWithin);
            return this;
        }

        /**
         * Decides whether to retry a call that failed and can succeed later; by default always. The predicate is called on the caller's thread, before the
         * pause. For an append, {@link TidemarkException#stored} covers all tries so far. Each caller decides for itself, so the threads of one producer then
         * don't share an append. For {@link Producer#send}, a thread of the client calls the predicate.
         */
        public Builder retryIf(Predicate<TidemarkException> retryIf) {
            this.retryIf = retryIf;
            return this;
        }

        /**
         * Decides whether tails and producers of spread streams call the nodes that have the members; by default they do. The server names these nodes, and the
         * client sends them its token. A producer first checks that the node has its stream, which needs the right to read.
         *
         * <p>No node is called if the client's URL has a path. A node isn't called over HTTP if the client's URL has HTTPS, nor at a loopback address unless
         * the client's URL has one too.
         *
         * <p>If a node is unreachable, the client uses its own URL, and avoids that node for 30 s.
         */
        public Builder direct(boolean direct) {
            this.direct = direct;
            return this;
        }

        /**
         * Decides whether appends that wait at the same time share a request, also across streams; by default they do. Otherwise only the
         * calls of one producer's {@link Producer#send} do.
         */
        public Builder shareRequests(boolean shareRequests) {
            this.shareRequests = shareRequests;
            return this;
        }

        /**
         * Limits the memory of all open calls of {@link Producer#send}; 32 MiB by default. A call counts its encoded events and 256 bytes. A call that is
         * larger than the limit waits until the buffer is empty.
         */
        public Builder bufferBytes(long bufferBytes) {
            if (bufferBytes < 1) {
                throw new IllegalArgumentException("bufferBytes is " + bufferBytes + "; allowed is 1 or more");
            }
            this.bufferBytes = bufferBytes;
            return this;
        }

        Builder rules(NetworkRules rules) {
            this.rules = rules;
            return this;
        }

        private RetryPolicy.Elastic elastic() {
            // Only the commands supply this transport. They choose both limits, and their users don't.
            if (httpClient instanceof SocketHttpClient) {
                return RetryPolicy.Elastic.TRY_AND_DEADLINE;
            }
            if (responseWithin != null) {
                return RetryPolicy.Elastic.NONE;
            }
            return hasOwnDeadline ? RetryPolicy.Elastic.TRY : RetryPolicy.Elastic.TRY_AND_DEADLINE;
        }

        private static Duration positive(Duration duration) {
            if (duration.isNegative() || duration.isZero()) {
                throw new IllegalArgumentException("a duration above 0 is needed");
            }
            return duration;
        }

        public TidemarkClient build() {
            return build(Time.SYSTEM);
        }

        TidemarkClient build(Time time) {
            return new TidemarkClient(this, time);
        }
    }

    /**
     * Drops the supplier's token, and moves subscriptions and workers to the next one. Call this when the user or the user's rights have changed. It first
     * waits for earlier calls of {@link Producer#send}, which keep the earlier token, or fail without it.
     *
     * @throws IllegalStateException if the client has no {@link Builder#token(Supplier) supplier}
     */
    public void renewToken() {
        if (!http.credentials.isRenewable()) {
            throw new IllegalStateException("renewToken needs a client with a supplier of tokens");
        }
        http.credentials.drop(() -> resources.buffer.await(null));
    }

    // ---- writing

    /** Creates a producer for a stream, under a random id. The first append creates the stream, if the server allows that. */
    public Producer producer(String stream) {
        return new Producer(resources, stream, null, 0, 0, joins);
    }

    /**
     * Creates a producer under an id that was used before, for a program that takes over from an earlier run of itself. From the first append of the higher
     * epoch on, the server refuses appends of that earlier run.
     *
     * @param id 1 to 200 characters that a header value may hold
     * @param epoch 0 or more, and higher than every epoch that this id had before
     */
    public Producer producer(String stream, String id, long epoch) {
        return producer(stream, id, epoch, 0, joins);
    }

    /**
     * Creates a producer that continues exactly where an earlier run of the program stopped. If that run saved {@link Producer#seq} and its events before each
     * append, this run can begin with the same append, which the server stores only once. Each call of this producer has a number of its own, even if several
     * wait.
     *
     * @param id as for {@link #producer(String, String, long)}
     * @param epoch epoch of the earlier run, 0 or more
     * @param seq number of the next append, 0 or more
     */
    public Producer producer(String stream, String id, long epoch, long seq) {
        return producer(stream, id, epoch, seq, call -> false);
    }

    private Producer producer(String stream, String id, long epoch, long seq, Predicate<AppendCall> joining) {
        if (epoch < 0 || seq < 0) {
            throw new IllegalArgumentException("epochs and numbers begin at 0");
        }
        return new Producer(resources, stream, Objects.requireNonNull(id), epoch, seq, joining);
    }

    /** Calls {@link Producer#flush} for all producers of this client. */
    public void flush() {
        resources.buffer.flush(null);
    }

    /** Refuses further calls of {@link Producer#send}, and then calls {@link #flush}. Other calls, subscriptions and workers keep working. */
    @Override
    public void close() {
        resources.buffer.close();
    }

    /**
     * Appends to many streams with one request. Each stream gets its events once, all or none, and independently of the other streams. Only
     * the streams that failed and can succeed are retried. Calls of this method run one at a time, in their order.
     *
     * @param events by stream: at most 1,000 streams, 10,000 events and 16 MiB (the server's defaults), and 2 MiB for one stream. Empty
     *     lists are left out
     * @return the acknowledgement of each stream
     * @throws TidemarkException if any stream has failed; see {@link TidemarkException#failedStreams}. The others are stored, so a new call
     *     must leave them out
     */
    public Map<String, Appended> appendMany(Map<String, ? extends List<NewEvent>> events) {
        return appendMany(events, Lifetimes.defaults());
    }

    /** Appends as {@link #appendMany(Map)}, with lifetimes for the streams that the call creates. */
    public Map<String, Appended> appendMany(Map<String, ? extends List<NewEvent>> events, Lifetimes lifetimes) {
        return many.append(events, lifetimes);
    }

    // ---- reading

    /**
     * Reads the newest events of a stream. Those of a spread stream come from the nodes that have its members: see {@link Builder#direct}.
     *
     * @param n number of events, 0 to 10,000; if there are fewer, all are returned
     */
    public Tail tail(String stream, int n) {
        return tail(stream, n, View.LIVE);
    }

    /** Like {@link #tail(String, int)}, in the given view. */
    public Tail tail(String stream, int n, View view) {
        return tail(stream, ReadRange.all().newest(n).view(view)).tail();
    }

    /**
     * Reads the newest events whose payload matches. The server's search is bounded, and may stop before it has found {@code n}: see {@link Tail#next}. Only
     * the client's own URL is called.
     *
     * @param filter as for {@link ReadRange#filter}
     */
    public Tail tail(String stream, int n, String filter) {
        return tail(stream, n, View.LIVE, filter);
    }

    /** Like {@link #tail(String, int, String)}, in the given view. */
    public Tail tail(String stream, int n, View view, String filter) {
        return search(stream, n, view, filter).tail();
    }

    /** Like {@link #tail(String, int, View, String)}, but also returns the number of events that the filter couldn't compare. */
    public Matches search(String stream, int n, View view, String filter) {
        return tail(stream, ReadRange.all().newest(n).view(view).filter(filter));
    }

    private Matches tail(String stream, ReadRange range) {
        return retryPolicy.call(within -> tails.tail(stream, range, within));
    }

    /**
     * Reads a range of a stream, from archive and live log alike.
     *
     * @return the events, as soon as the response has begun; the caller must close the reader
     * @throws TidemarkException for example 404 if there is no such stream, 410 if the position was removed (the field {@code earliest} names the oldest event
     *     left), 416 if the position is ahead of the stream
     */
    public EventReader read(String stream, ReadRange range) {
        return new EventReader(http, range, retryPolicy.call(within -> tails.lines(stream, range, within)));
    }

    /**
     * Follows a stream and returns at once. The subscription reconnects after temporary failures: restarts of the server, network failures, proxies.
     *
     * @return the running subscription, which calls {@code subscriber} on a daemon thread of its own
     */
    public Subscription subscribe(String stream, Follow from, Subscriber subscriber) {
        var unused = http.request(Map.of(), "streams", stream); // throws at once if the name is invalid
        Subscription subscription = new Subscription(http, stream, from, subscriber);
        subscription.start();
        return subscription;
    }

    /** Like {@link #subscribe}, for a subscriber that takes all events that have already arrived in one call. */
    public Subscription subscribeBatches(String stream, Follow from, BatchSubscriber subscriber) {
        return subscribe(stream, from, subscriber);
    }

    /** Counts a stream's events by time. A long scan takes several requests, whose statistics are added up. */
    public Counts counts(String stream, Count count) {
        return Pages.of(
                        after -> understood(
                                call(http.request(count.parameter("after", after).query, "streams", stream, "counts")),
                                JsonFields::of),
                        page -> List.of(Counts.of(page)),
                        page -> page.text("next"))
                .reduce(Counts::and)
                .orElseThrow();
    }

    // ---- many streams

    /**
     * Reads the newest events of each stream with a prefix, sorted by name. Pages are fetched as they are reached. A stream that can't be read has the failure
     * in its entry.
     *
     * @param n number of events of each stream, 0 to 1,000
     * @throws TidemarkException as {@link #streams}
     */
    public Stream<StreamTail> tails(String prefix, int n) {
        return tails(prefix, n, View.LIVE);
    }

    /** Like {@link #tails(String, int)}, in the given view. */
    public Stream<StreamTail> tails(String prefix, int n, View view) {
        return new TailPages(http, retryPolicy, n, view).ofPrefix(prefix);
    }

    /** Like {@link #tails(String, int)}, for any number of named streams. */
    public Stream<StreamTail> tails(Collection<String> streams, int n) {
        return tails(streams, n, View.LIVE);
    }

    /** Like {@link #tails(Collection, int)}, in the given view. */
    public Stream<StreamTail> tails(Collection<String> streams, int n, View view) {
        return new TailPages(http, retryPolicy, n, view).ofNames(streams, Map.of());
    }

    /** Like {@link #tails(Collection, int)}, with the number of {@link StreamTail#unread} events after each stream's cursor. */
    public Stream<StreamTail> tails(Map<String, String> cursors, int n) {
        return new TailPages(http, retryPolicy, n, View.LIVE).ofNames(cursors.keySet(), cursors);
    }

    /** Creates an empty set of subscriptions that share a connection and a thread. */
    public Subscriptions subscribeMany() {
        Subscriptions subscriptions = new Subscriptions(http);
        subscriptions.start();
        return subscriptions;
    }

    // ---- consumer groups

    /**
     * Starts a worker as one consumer of a group, and returns at once. Creates the group if need be, and waits for a stream that doesn't exist yet. The worker
     * survives restarts of the server. To handle several events in parallel, see {@link Consume#concurrency}.
     *
     * @return the running worker, which calls {@code handler} on a daemon thread of its own
     */
    public Worker consume(String stream, String group, Handler handler) {
        return consume(stream, group, Consume.defaults(), handler);
    }

    /** Like {@link #consume(String, String, Handler)}, with options. */
    public Worker consume(String stream, String group, Consume options, Handler handler) {
        Worker worker = new Worker(group(stream, group), options, handler);
        worker.start();
        return worker;
    }

    /** Like {@link #consume(String, String, Consume, Handler)}, for a handler that takes all events of a take in one call. */
    public Worker consumeBatches(String stream, String group, Consume options, BatchHandler handler) {
        return consume(stream, group, options, handler);
    }

    /** Returns a handle for the operations on a group. This method sends no request. */
    public Group group(String stream, String name) {
        return new Group(http, retryPolicy, stream, name);
    }

    /** Lists the groups of a stream by name, without their lists of consumers. */
    public List<GroupInfo> groups(String stream) {
        return groupStatuses(stream).stream().map(GroupStatus::info).toList();
    }

    /** Like {@link #groups}, with the state of their pending events. */
    public List<GroupStatus> groupStatuses(String stream) {
        return understood(
                call(http.request(Map.of(), "streams", stream, "groups")),
                reply -> JsonFields.of(reply).objects("groups").stream()
                        .map(GroupStatus::new)
                        .toList());
    }

    // ---- streams

    /**
     * Lists the streams that the token may read, by name. Pages are fetched as they are reached.
     *
     * @param prefix the beginning of their names; empty for all
     * @throws TidemarkException also while the list is read; {@code incomplete} if a part of a cluster stays unreachable
     */
    public Stream<ListedStream> streams(String prefix) {
        return Pages.of(
                after -> retryPolicy.call(within -> listPage(prefix, after, within)), "streams", ListedStream::new);
    }

    private JsonFields listPage(String prefix, @Nullable String after, Duration within) {
        Map<String, String> query = new HashMap<>(prefix.isEmpty() ? Map.of() : Map.of("prefix", prefix));
        if (after != null) {
            query.put("after", after);
        }
        JsonFields page = understood(http.call(http.request(query, "streams"), within), JsonFields::of);
        if (page.has("missing_shards")) {
            throw TidemarkException.of(
                    TidemarkException.INCOMPLETE,
                    "the list lacks streams, because a part of the cluster is unreachable",
                    true,
                    null);
        }
        return page;
    }

    /**
     * Creates a stream, or merges settings into those of an existing one.
     *
     * @param settings by name, such as {@code "live_max_events", 1000} or {@code "acceptance_window", "30s"}: strings and whole numbers; {@code "adopt"} has a
     *     map of these. Null resets a setting; an empty map means the server's defaults
     * @return true if this call created the stream; false if there was one already, perhaps from an earlier try whose response was lost
     */
    public boolean create(String stream, Map<String, ?> settings) {
        return put(stream, settings).statusCode() == 201;
    }

    /**
     * Returns all settings of a stream, also those that have their defaults, as texts such as {@code 1000} or {@code 30s}.
     *
     * @throws TidemarkException with status 404 if there is no such stream
     */
    public Map<String, String> settings(String stream) {
        return settingsIn(call(http.request(Map.of(), "streams", stream)));
    }

    /** Changes settings as {@link #create} does, and returns all {@link #settings}. */
    public Map<String, String> configure(String stream, Map<String, ?> changes) {
        return settingsIn(put(stream, changes));
    }

    /** Erases one event for good. Readers get a blank instead, which has the id but no payload; see {@link Event#isErased}. */
    public Erased erase(String stream, String id) {
        if (!id.matches("[\\w-]+")) {
            throw new IllegalArgumentException("erase takes the id of an event, not '" + id + "'");
        }
        return erased(Map.of(), "streams", stream, "events", id);
    }

    /** Erases all events before an id or a cursor for good. */
    public Erased eraseBefore(String stream, String id) {
        return erased(Map.of("before", id), "streams", stream, "events");
    }

    /** Erases all events before a time for good. */
    public Erased eraseBefore(String stream, Instant time) {
        return erased(Map.of("to", time.toString()), "streams", stream, "events");
    }

    private Erased erased(Map<String, String> query, String... path) {
        return understood(call(http.request(query, path).DELETE()), Erased::new);
    }

    private static Map<String, String> settingsIn(HttpResponse<byte[]> response) {
        return understood(response, body -> {
            JsonFields fields =
                    JsonFields.of(Objects.requireNonNullElse(JsonFields.of(body).raw("settings"), new byte[0]));
            Map<String, String> settings = new LinkedHashMap<>();
            fields.names().forEach(name -> settings.computeIfAbsent(name, fields::text));
            return Collections.unmodifiableMap(settings);
        });
    }

    private HttpResponse<byte[]> put(String stream, Map<String, ?> settings) {
        BytesBody json = BytesBody.json(settings);
        HttpRequest.Builder request = http.request(Map.of(), "streams", stream)
                .header("Content-Type", "application/json")
                .PUT(json);
        return call(request);
    }

    /** Deletes a stream with its live log and archive. Does nothing if there is no such stream. */
    public void delete(String stream) {
        try {
            var unused = call(http.request(Map.of(), "streams", stream).DELETE());
        } catch (TidemarkException e) {
            if (e.status() != 404 || !e.isTidemarks()) {
                throw e;
            }
        }
    }

    /** Returns the point where the stream's archive ends and its live log begins. */
    public Seam seam(String stream) {
        return understood(
                call(http.request(Map.of(), "streams", stream, "seam")), reply -> Seam.of(JsonFields.of(reply)));
    }

    /**
     * Calls an endpoint that has no method of its own here, without a request body. The server's {@code /openapi.yaml} lists all endpoints.
     *
     * @param method such as {@code GET}; a failed call is retried like any other
     * @param path segments after {@code /v1}, such as {@code "streams", "a/b", "audit"}
     * @return the response's body as it arrives; the caller must close it
     */
    public InputStream call(String method, Map<String, String> query, String... path) {
        HttpRequest.Builder request = http.request(query, path).method(method, HttpRequest.BodyPublishers.noBody());
        return retryPolicy.call(within -> http.open(request, within));
    }

    private HttpResponse<byte[]> call(HttpRequest.Builder request) {
        return retryPolicy.call(within -> http.call(request, within));
    }

    private static <T> T understood(HttpResponse<byte[]> reply, Function<byte[], T> reading) {
        return TidemarkException.parsing("the answer isn't Tidemark's", () -> reading.apply(reply.body()));
    }

    /** The server's URL. */
    @Override
    public String toString() {
        return http.toString();
    }
}
