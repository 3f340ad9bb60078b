package dev.tidemark.cli.append;

import dev.tidemark.cli.history.ExportNotes;
import dev.tidemark.cli.history.ExportedGap;
import dev.tidemark.cli.input.TextInput;
import dev.tidemark.cli.logs.Follower;
import dev.tidemark.cli.terminal.CommandFailure;
import dev.tidemark.cli.terminal.Terminal;
import dev.tidemark.client.Appended;
import dev.tidemark.client.Expect;
import dev.tidemark.client.Producer;
import dev.tidemark.client.TidemarkClient;
import dev.tidemark.client.TidemarkException;
import dev.tidemark.client.TidemarkException.Stored;
import dev.tidemark.client.wire.JsonText;
import dev.tidemark.client.wire.LineReader;
import dev.tidemark.client.wire.NetworkRules;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.UUID;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Sends the lines of an input in batches, each only after the previous one was acknowledged. Each run is a producer of its own, so a batch that got no response
 * can be sent again, and is still stored once. If a batch's outcome stays unknown, the run stops and names the lines in question.
 *
 * <p>Used by one thread; {@link #report} and {@link #isUnreachable} may be called by another.
 */
public final class AppendRun {
    /** The server's default limit of one request. */
    private static final int BATCH_LINES_MAX = 10_000;

    private static final int BATCH_BYTES_MAX = 1 << 20;
    /** Extra time for a try that begins just before the end. If such a try were cut short, its outcome would stay unknown. */
    private static final Duration LAST_TRY = Duration.ofMinutes(1);
    /** Least duration of an outage that is reported. */
    private static final long OUTAGE_NS = 2_000_000_000L;

    private static final long REFUSED_PAUSE_MS = 2_000;
    /** Longest lead of imported ids that is waited out. After a kill or a restore, a stream's ids are seconds ahead. */
    private static final long AHEAD_MS_MAX = 300_000;

    private static final long AHEAD_PAUSE_MS_MIN = 200;
    /** A gateway also sends 408 for a server that is slow to respond, so a batch is repeated once. */
    private static final int SLOW_TRIES = 2;

    /** The server's default limit of one request. */
    private static final int KEYED_BYTES_MAX = 16 << 20;

    private static final int NOT_UNDERSTOOD = 400;
    /** Statuses of refusals that are about what was sent. */
    private static final Set<Integer> ABOUT_LINES = Set.of(NOT_UNDERSTOOD, 413, 415, 422);

    /** Refusals which say that the server has stored a request of this number. */
    private static final Set<String> NUMBER_USED =
            Set.of("urn:tidemark:problem:body_changed", "urn:tidemark:problem:seq_expired");

    private static final String BODY_CHANGED = "urn:tidemark:problem:body_changed";
    private static final String FINISHED = "urn:tidemark:problem:finished";
    private static final String SEQ_GAP = "urn:tidemark:problem:seq_gap";

    /** The server has stored a batch that a proxy refused, and so refuses its parts. */
    private static final class StoredBefore extends RuntimeException {
        private static final long serialVersionUID = 1L;
    }

    private final TidemarkClient client;
    private final InputAdvice advice;
    private Producer producer;
    private UnaryOperator<Producer> options = UnaryOperator.identity();
    private Expect expect = Expect.anything();
    private boolean repeating;
    /** The idempotency key of the one request that has all lines; null if the lines go in batches. */
    private @Nullable String key;

    /** Null if no line has a key of its own. */
    private @Nullable LineKeys keys;

    private final Terminal terminal;
    private final LineRules rules;
    private final byte[] headers;
    private final Retry retry;
    private int batchLinesMax = BATCH_LINES_MAX;
    private long batchBytesMax = BATCH_BYTES_MAX;
    private final NetworkRules.BatchSize lineSize = NetworkRules.USUAL.newBatchSize();
    private boolean fitsTheLine = true;
    /** The number of the first request for the lines that a follower has saved; negative without a follower. */
    private long chunkSeq = -1;

    /** The number under which the parts of a refused batch are being sent; negative if there are none. */
    private long dividedSeq = -1;
    /** Tries of the batch under way that may still get a proxy's 408 before it goes in halves. */
    private int slowTriesLeft;

    private long begunNs;
    /** Status of the failure that was reported last; -1 if none was reported since the last stored batch. */
    private int reportedStatus = -1;
    /** The lines that go with the next batch. */
    private final List<Batch.Line> lines = new ArrayList<>();

    private long lineBytes;
    private final ExportedGap gap = new ExportedGap();
    private boolean hasWaitedForClock;
    /** The end of the summary, which reports the finish. */
    private String finished = "";

    /** The reason of the finish that follows the input; null for none. Written by any thread. */
    private volatile @Nullable String finish;

    // written by the running thread, read by any
    private volatile AppendTally done = AppendTally.NONE;
    private volatile boolean unreachable;
    private volatile @Nullable Batch underWay;
    /** The largest batch that may be stored under the present number, while its parts are being sent. */
    private volatile @Nullable Batch divided;

    public AppendRun(TidemarkClient.Builder server, String stream, LineRules rules, Retry retry, Terminal terminal) {
        this(server, client -> newProducer(client, stream), rules, retry, terminal);
    }

    /** @param producer makes the producer */
    AppendRun(
            TidemarkClient.Builder server,
            Function<TidemarkClient, Producer> producer,
            LineRules rules,
            Retry retry,
            Terminal terminal) {
        this.client = server.deadline(retry.time().plus(LAST_TRY))
                .retryIf(this::mayTryAgain)
                .build();
        this.advice = new InputAdvice(rules, terminal);
        this.producer = producer.apply(client).onWarning(terminal::note);
        this.terminal = terminal;
        this.rules = rules;
        this.headers = rules.headers().getBytes(StandardCharsets.UTF_8);
        this.retry = retry;
        keys = rules.type().equals(Batch.ENVELOPES) ? LineKeys.ofEnvelopes() : null;
    }

    private static Producer newProducer(TidemarkClient client, String stream) {
        return client.producer(stream, "tidemark-append-" + UUID.randomUUID(), 0);
    }

    /** Sets the options of the producer, and of each producer that replaces it. */
    void configure(UnaryOperator<Producer> with) {
        options = with;
        producer = with.apply(producer);
    }

    /** Sets the reason with which the stream is finished once all input is stored; null for no finish. Any thread. */
    public void finishWith(@Nullable String reason) {
        finish = reason;
    }

    /** Sets the condition of the first request. Each later one then expects the request before it. */
    void expect(Expect first) {
        expect = first;
    }

    /** Sends all lines in one request with an idempotency key. Batches would end at other lines in each run. */
    void sendAsOne(String idempotencyKey) {
        key = idempotencyKey;

        batchBytesMax = KEYED_BYTES_MAX;
    }

    /** Gives each line its own idempotency key. */
    void takeKeysFrom(LineKeys field) {
        keys = field;
    }

    LineRules rules() {
        return rules;
    }

    AppendTally tally() {
        return done;
    }

    /** Continues the counts of an earlier run of this process. */
    void countOnFrom(AppendRun earlier) {
        done = earlier.done;
    }

    /**
     * While this is on, a batch counts as sent if the server has stored its number already, whatever that request held. Used for the first lines after a
     * restart.
     */
    void repeating(boolean on) {
        repeating = on;
    }

    /**
     * Leaves it to the caller to keep each {@link #sendLines} within {@link #lineBytesMax}. The lines then go in the same requests after a restart, whatever the
     * speed of the line.
     */
    void keepBatches() {
        fitsTheLine = false;
    }

    /** Notes that a follower has saved the next lines. If they are too large, it saves fewer instead. */
    void beginChunk() {
        chunkSeq = producer.seq();
    }

    int lineBytesMax() {
        return lineSize.bytesMax();
    }

    // ---- lines

    /**
     * Sends all lines.
     *
     * @param share the part of the input that is read, as the end of the progress line
     * @throws CommandFailure naming the lines that are stored and those that may be
     * @throws IOException if the input can't be read; {@link #report} names the lines that were sent before
     */
    public void send(LineReader input, LineStep step, Supplier<String> share) throws IOException {
        try {
            for (byte[] line = TextInput.next(input); line != null; line = TextInput.next(input)) {
                if (!input.hasLineFeed() && rules.refusesAsOnlyLine(line)) {
                    throw ended(CommandFailure.refused(InputAdvice.ONE_LINE + "; --bad-lines text stores it as it is"));
                }
                byte[] sent = stepped(step, input.number(), line);
                if (sent == null) {
                    gap.skipped(line);
                } else if (rules.type().equals(Batch.ENVELOPES)) {
                    takeEnvelope(input.number(), sent);
                } else {
                    take(input.number(), sent);
                }
                if (key == null && !TextInput.isReady(input)) {
                    sendLines();
                }
                terminal.progress(() -> done.events() + " events" + share.get());
            }
        } catch (InputBuffer.Stopped e) {
            // The process is being stopped. The lines that came before are sent, unless they would use up the key.
            if (key != null) {
                throw ended(CommandFailure.refused("stopped before the end of the input"));
            }
        }
        storeGap(gap.atEnd());
        sendLines();
        advice.ended();
        finish();
    }

    /** Applies the step to a line. If that ends the run, the earlier lines are stored first, so that the outcome doesn't depend on where a batch ends. */
    private byte @Nullable [] stepped(LineStep step, long number, byte[] line) {
        try {
            return step.apply(number, line);
        } catch (CommandFailure e) {
            sendLines();
            throw ended(e);
        }
    }

    private void takeEnvelope(long number, byte[] line) {
        if (ExportNotes.isGap(line)) {
            gap.add(number, line);
        } else if (!rules.isLeftOut(line)) {
            storeGap(gap.before(line));
            take(number, line);
        }
    }

    /**
     * Stores the waiting lines, and then the gap of an export. If that fails, the run ends, because later events would
     * hide the gap.
     *
     * @param query null if no gap is due
     */
    private void storeGap(@Nullable Map<String, String> query) {
        if (query == null) {
            return;
        }
        String refusal = "the gap of line " + gap.line() + " can't be stored: ";
        if (key != null) {
            throw ended(CommandFailure.refused(refusal + "--idempotency-key sends only one request"));
        }
        sendLines();
        while (gap.line() > 0) {
            begunNs = System.nanoTime();
            try {
                client.call("POST", query, "streams", producer.stream(), "gap").close();
                gap.clear();
            } catch (IOException bodyIsEmpty) {
                gap.clear();
            } catch (TidemarkException e) {
                if (!waitsForClock(e)) {
                    CommandFailure why = CommandFailure.of(e, client.toString(), line -> line);
                    throw ended(new CommandFailure(why.exitCode(), refusal + why.message()));
                }
            }
        }
    }

    /** Waits and returns true if an id was refused only because it is a little ahead of the server's clock. */
    private boolean waitsForClock(TidemarkException refused) {
        String ahead = String.valueOf(refused.field("ahead_ms"));
        if (!ahead.matches("\\d{1,18}") || Long.parseLong(ahead) > AHEAD_MS_MAX) {
            return false;
        }
        if (!hasWaitedForClock) {
            hasWaitedForClock = true;
            terminal.note("the next ids are " + ahead + " ms ahead of the server's clock; waiting for it");
        }
        Terminal.pause(Math.max(AHEAD_PAUSE_MS_MIN, Long.parseLong(ahead)));
        return true;
    }

    /** Adds a line to the next batch, and first sends that batch if it is full. */
    void take(long number, byte[] bytes) {
        if (rules.isLeftOut(bytes)) {
            return;
        }
        boolean isEnvelope = rules.type().equals(Batch.ENVELOPES);
        advice.see(bytes);
        Batch.Line line = new Batch.Line(
                number, isEnvelope ? ExportNotes.withoutRedisId(bytes) : bytes, rules.allText(), headers);
        Batch.Line keyed = keys == null || key != null ? line : keys.of(line);
        if (keyed == null && keys != null && rules.badLines() == BadLines.fail) {
            sendLines();
            throw ended(CommandFailure.refused(keys.refusal(line)));
        }
        if (keyed == null) {
            if (done.skipped() == 0 && rules.badLines() != BadLines.skip) {
                terminal.note(Objects.requireNonNull(keys).refusal(line) + "; such lines are left out");
            }
            done = done.plusSkipped();
            return;
        }
        Batch.Line good = rules.isBad(bytes) ? asText(keyed) : keyed;
        if (good != null) {
            if (!lines.isEmpty() && lines.get(0).hasKey() != good.hasKey()) {
                sendLines();
            }
            if (lines.size() >= batchLinesMax || lineBytes + good.size() > batchBytesMax) {
                if (key != null) {
                    throw ended(CommandFailure.refused("--idempotency-key sends one request, of at most "
                            + BATCH_LINES_MAX + " lines and " + (KEYED_BYTES_MAX >> 20) + " MiB"));
                }
                sendLines(fitsTheLine);
            }
            lines.add(good);
            lineBytes += good.size();
        }
    }

    /** A line that isn't JSON, as text; null if it is left out. */
    private Batch.@Nullable Line asText(Batch.Line bad) {
        // As text, a line would lose its key, and each run would store it again.
        if (rules.badLines() == BadLines.text && !bad.isText() && !bad.hasKey()) {
            return bad.asText();
        }
        done = done.plusSkipped();
        return null;
    }

    /** Sends the waiting lines. An input that fits one request goes as one, and so is stored whole or not at all. */
    void sendLines() {
        sendLines(fitsTheLine && done.events() > 0);
    }

    private void sendLines(boolean inPieces) {
        List<Batch.Line> rest = List.copyOf(lines);
        lines.clear();
        lineBytes = 0;
        while (!rest.isEmpty()) {
            Batch batch = new Batch(rest, rules.type());
            batch = inPieces ? batch.beginning(lineSize.bytesMax()) : batch;
            rest = rest.subList(batch.lines().size(), rest.size());
            sendOrSkip(batch);
        }
    }

    // ---- batches

    private void sendOrSkip(Batch batch) {
        if (!sendAll(batch)) {
            continueAt(producer.seq() + 1);
        }
    }

    /**
     * Sends a batch, in parts if it is too large for the server, a proxy or the line, and without the lines that can't be stored.
     *
     * @return false if the run is {@link #repeating}, and the server has stored other lines under the batch's number
     */
    private boolean sendAll(Batch batch) {
        try {
            send(batch, batch.contentType(), batch.body(), key == null ? SLOW_TRIES : Integer.MAX_VALUE);
            return true;
        } catch (TidemarkException e) {
            if (key != null) {
                withoutRefused(e, batch).forEach(this::sendOrSkip);
                return true;
            }
            if (isRepeated(e)) {
                if (e.type().equals(BODY_CHANGED)) {
                    // The earlier process may have sent only the first half.
                    return hasHalves(batch) && sendHalves(batch);
                }
                if (hasHalves(batch)) {
                    terminal.note("the " + batch.lines().size() + " lines before the stop went in more parts than the"
                            + " server remembers. They aren't sent again, so the last ones may be missing");
                }
                continueAt(producer.seq() + 1);
                return true;
            }
            if (learnLine(e, batch)) {
                if (!repeating && producer.seq() == chunkSeq && e.stored() == Stored.NO && divided == null) {
                    throw new Follower.TooLarge();
                }
                return inPlaceOf(batch, e, () -> sendHalves(batch));
            }
            List<Batch> split = learnLimit(e) ? batch.split(batchLinesMax, batchBytesMax) : List.of();
            List<Batch> parts = split.size() < 2 ? withoutRefused(e, batch) : split;
            return inPlaceOf(batch, e, () -> {
                parts.forEach(this::sendOrSkip);
                return true;
            });
        }
    }

    /** Sends the parts of a refused batch. The first takes the batch's number, so the server refuses it if a proxy has passed the batch on. */
    private boolean inPlaceOf(Batch batch, TidemarkException refused, BooleanSupplier parts) {
        if (isTidemarks(refused) && refused.stored() == Stored.NO) {
            return parts.getAsBoolean();
        }
        long outerSeq = dividedSeq;
        dividedSeq = producer.seq();
        if (divided == null && refused.stored() == Stored.UNKNOWN) {
            divided = batch;
        }
        try {
            return parts.getAsBoolean();
        } catch (StoredBefore e) {
            dividedSeq = outerSeq;
            divided = divided == null ? batch : divided;
            try {
                send(batch, batch.contentType(), batch.body(), Integer.MAX_VALUE);
                return true;
            } catch (TidemarkException again) {
                throw failure(again, batch);
            }
        } finally {
            dividedSeq = outerSeq;
        }
    }

    private static boolean isTidemarks(TidemarkException refused) {
        return refused.type().startsWith("urn:tidemark:");
    }

    private boolean sendHalves(Batch batch) {
        List<Batch> halves = batch.halves();
        if (!sendAll(halves.get(0))) {
            return false;
        }
        sendOrSkip(halves.get(1));
        return true;
    }

    private boolean isRepeated(TidemarkException refused) {
        return repeating && NUMBER_USED.contains(refused.type());
    }

    private static boolean hasHalves(@Nullable Batch batch) {
        return batch != null && batch.lines().size() > 1 && NetworkRules.isLarge(batch.size());
    }

    private static boolean isTooSlow(TidemarkException refused, @Nullable Batch batch) {
        return refused.status() == 408 && hasHalves(batch);
    }

    /** True if the batch should go in halves, because it is too slow for the line, or too large for a proxy. Later batches are then smaller too. */
    private boolean learnLine(TidemarkException refused, Batch batch) {
        if (isTooSlow(refused, batch)) {
            lineSize.timedOut(batch.size());
            return true;
        }
        boolean isOfAProxy = !isTidemarks(refused) && refused.field("limit") == null;
        if (refused.status() == 413 && isOfAProxy && batch.lines().size() > 1) {
            lineSize.refused(batch.size());
            return true;
        }
        return false;
    }

    /** True if the batch was refused because it is larger than the server allows. Later batches then keep to the server's limit. */
    private boolean learnLimit(TidemarkException refused) {
        String limit = refused.status() == 413 && refused.stored() == Stored.NO ? refused.field("limit") : null;
        String max = refused.field("max");
        if (limit == null || max == null || !max.matches("[1-9]\\d{0,17}")) {
            return false;
        }
        switch (limit) {
            case "limits.batch_events" -> batchLinesMax = (int) Math.min(batchLinesMax, Long.parseLong(max));
            case "limits.body_bytes" -> batchBytesMax = Math.min(batchBytesMax, Long.parseLong(max));
            default -> {
                return false;
            }
        }
        return true;
    }

    /**
     * Returns the batch with its refused lines turned into text or left out, as the rules say; no batch if nothing is left.
     *
     * @throws CommandFailure if bad lines end the run, or if the refusal isn't about lines
     */
    private List<Batch> withoutRefused(TidemarkException refused, Batch batch) {
        Set<Long> bad = refusedLines(refused, batch);
        // Malformed lines were sorted out before, so this refusal would meet every line.
        boolean isAboutHeaders = headers.length > 0 && refused.status() == NOT_UNDERSTOOD;
        if (rules.badLines() == BadLines.fail || bad.isEmpty() || isAboutHeaders) {
            throw failure(refused, batch);
        }
        // A followed file has no end at which the count would show, so each unasked loss gets its note.
        if (done.skipped() == 0 || rules.badLines() != BadLines.skip) {
            terminal.note("some lines can't be stored as they are, and are counted at the end; the first: "
                    + withOwnHint(CommandFailure.refusal(refused, batch::numberOf), refused));
        }
        List<Batch.Line> rest = new ArrayList<>();
        for (Batch.Line line : batch.lines()) {
            if (!bad.contains(line.number())) {
                rest.add(line);
            } else if (refused.status() == NOT_UNDERSTOOD) {
                Batch.Line text = asText(line);
                rest.addAll(text == null ? List.of() : List.of(text));
            } else {
                done = done.plusSkipped();
            }
        }
        return rest.isEmpty() ? List.of() : List.of(new Batch(rest, batch.type()));
    }

    /** Returns the input's numbers of the lines that the server has refused. In a batch of one line, that line is the refused one. */
    private static Set<Long> refusedLines(TidemarkException refused, Batch batch) {
        boolean isSettled =
                refused.stored() == Stored.NO || (refused.status() == NOT_UNDERSTOOD && !isTidemarks(refused));
        if (!ABOUT_LINES.contains(refused.status()) || isAboutCondition(refused) || !isSettled) {
            return Set.of();
        }
        if (batch.lines().size() == 1) {
            return Set.of(batch.first());
        }
        String named = refused.field("lines") == null ? refused.field("line") : refused.field("lines");
        return Arrays.stream((named == null ? "" : named).split("\\D+"))
                .filter(number -> !number.isEmpty())
                .map(number -> batch.numberOf(Long.parseLong(number)))
                .collect(Collectors.toSet());
    }

    private static boolean isAboutCondition(TidemarkException refused) {
        return refused.field("line") == null && refused.detail().contains("If-Match");
    }

    /**
     * Sends the whole input as one event.
     *
     * @throws CommandFailure if the event wasn't stored, or may not have been
     */
    void sendWhole(String type, byte[] body) {
        Batch batch = new Batch(List.of(new Batch.Line(1, body, false, headers)), type);
        try {
            if (headers.length == 0) {
                send(batch, type, body, Integer.MAX_VALUE);
            } else {
                ByteArrayOutputStream envelope = new ByteArrayOutputStream();
                batch.lines().get(0).writeExactly(envelope, JsonText.quote(type));
                send(batch, Batch.ENVELOPES, envelope.toByteArray(), Integer.MAX_VALUE);
            }
        } catch (TidemarkException e) {
            throw failure(e, batch);
        }
        finish();
    }

    private void finish() {
        String reason = finish;
        if (reason == null) {
            return;
        }
        begunNs = System.nanoTime();
        try {
            finished = producer.finish(List.of(), reason, expect).duplicate()
                    ? "; the stream is finished already"
                    : "; finished";
        } catch (TidemarkException e) {
            CommandFailure why = CommandFailure.of(e, client.toString(), line -> line);
            String state =
                    e.stored() == Stored.UNKNOWN ? "the stream may not be finished: " : "the stream isn't finished: ";
            throw ended(new CommandFailure(why.exitCode(), state + why.message()));
        }
    }

    /** @param slowTries the number of 408s at which the caller takes over, to send halves */
    private void send(Batch batch, String type, byte[] body, int slowTries) {
        underWay = batch;
        begunNs = System.nanoTime();
        slowTriesLeft = slowTries;
        for (boolean isFirst = true; ; isFirst = false) {
            try {
                stored(batch, !isFirst && producer.inDoubt() ? producer.resend() : append(type, body, batch.hasKeys()));
                lineSize.carried(batch.size(), System.nanoTime() - begunNs);
                return;
            } catch (TidemarkException e) {
                if (isRepeated(e) || (isTooSlow(e, batch) && slowTries == SLOW_TRIES)) {
                    underWay = null;
                    throw e;
                }
                if (e.type().equals(BODY_CHANGED) && producer.seq() == dividedSeq) {
                    throw new StoredBefore();
                }
                if (passesLoss(e) || waitsForClock(e)) {
                    continue;
                }
                if (!waitsOut(e) || (batch.hasKeys() && e.type().equals(BODY_CHANGED))) {
                    underWay = e.stored() == Stored.UNKNOWN ? batch : null;
                    throw e;
                }
                reportOutage(e);
                Terminal.pause(REFUSED_PAUSE_MS);
            }
        }
    }

    /** Appends under the present number, also if an earlier batch is in doubt there. */
    private Appended append(String type, byte[] body, boolean hasKeys) {
        if (hasKeys) {
            if (producer.inDoubt()) {
                continueAt(producer.seq());
            }
            return producer.appendKeyedEnvelopes(body, expect);
        }
        if (key != null) {
            Appended appended = producer.appendWithKey(key, type, body, expect);
            if (appended.duplicate()) {
                terminal.note("these events were stored before, under this key");
            }
            return appended;
        }
        try {
            return producer.append(type, body, expect);
        } catch (IllegalStateException inDoubt) {
            continueAt(producer.seq());
            return producer.append(type, body, expect);
        }
    }

    private void continueAt(long seq) {
        if (seq != producer.seq()) {
            divided = null;
        }
        producer = options.apply(client.producer(producer.stream(), producer.id(), 0, seq))
                .onWarning(terminal::note);
    }

    /**
     * Continues at the number that the server expects, and returns true if it has done so. A server that has lost the last requests, as after a restore,
     * refuses any higher number. Without this, a run that retries forever would never store again, and neither would the restart of a followed file.
     */
    private boolean passesLoss(TidemarkException refused) {
        String expected = String.valueOf(refused.field("expected_seq"));
        if (!refused.type().equals(SEQ_GAP) || !(repeating || retry.isForever()) || !expected.matches("\\d{1,18}")) {
            return false;
        }
        long lost = producer.seq() - Long.parseLong(expected);
        if (lost > 0) {
            terminal.note("the server has lost the lines of the last " + (lost == 1 ? "request" : lost + " requests")
                    + " that it had acknowledged; going on with the next lines");
            continueAt(Long.parseLong(expected));
        }
        return lost > 0;
    }

    private void stored(Batch batch, Appended appended) {
        done = done.plus(batch, appended, rules);
        expect = expect.after(appended);
        underWay = null;
        divided = null;
        unreachable = false;
        if (reportedStatus >= 0) {
            reportedStatus = -1;
            terminal.note("storing again");
        }
        advice.stored(batch);
    }

    // ---- an unreachable server

    /** True if the server is worth waiting for. A server that has never responded may be the wrong one. */
    private boolean mayBeTheRightServer(TidemarkException failed) {
        return retry.fromTheStart()
                || done.events() > 0
                || failed.stored() == Stored.UNKNOWN
                || !failed.type().equals(TidemarkException.NOT_CONNECTED);
    }

    private boolean mayTryAgain(TidemarkException failed) {
        boolean goesInHalves = isTooSlow(failed, underWay)
                && (--slowTriesLeft == 0 || (slowTriesLeft < SLOW_TRIES && failed.stored() == Stored.NO));
        boolean again = mayBeTheRightServer(failed)
                && !goesInHalves
                && System.nanoTime() - begunNs < retry.time().toNanos();
        if (again) {
            reportOutage(failed);
        }
        return again;
    }

    /**
     * True if a run that retries forever should wait out this refusal, because an operator can fix it, such as a revoked token. Before its first event a run
     * fails instead, because its command line is probably wrong.
     */
    private boolean waitsOut(TidemarkException refused) {
        return retry.isForever()
                && done.events() > 0
                && !ABOUT_LINES.contains(refused.status())
                && refused.status() != 412
                && !refused.type().equals(TidemarkException.RECREATED)
                && !refused.type().equals(FINISHED);
    }

    private void reportOutage(TidemarkException why) {
        unreachable = true;
        if (reportedStatus != why.status() && System.nanoTime() - begunNs > OUTAGE_NS) {
            reportedStatus = why.status();
            terminal.note(
                    CommandFailure.of(why, client.toString(), line -> line).message() + "; trying again"
                            + (retry.isForever() ? "" : " for " + retry.time().toSeconds() + "s"));
        }
    }

    /** Number of the last line that is stored. */
    public long throughLine() {
        return done.throughLine();
    }

    /** Number of the next request, for a run that takes over from this one. */
    long seq() {
        return producer.seq();
    }

    /** True while the server is unreachable, or refuses to store. */
    public boolean isUnreachable() {
        return unreachable;
    }

    // ---- messages

    private CommandFailure failure(TidemarkException e, Batch batch) {
        CommandFailure why = CommandFailure.of(e, client.toString(), batch::numberOf);
        if (!mayBeTheRightServer(e)) {
            return why;
        }
        String tried = e.retryable() ? "gave up after " + retry.time().toSeconds() + "s (--retry-for): " : "";
        return ended(new CommandFailure(why.exitCode(), tried + withOwnHint(why.message(), e)));
    }

    /** Replaces the server's hint, which is about headers and parameters, with one about this command's options. */
    private String withOwnHint(String message, TidemarkException refused) {
        String theirs = refused.field("hint");
        // The lines of envelopes are ours, so a header is at fault, and not the input's format.
        boolean isOfHeader = headers.length > 0 && message.contains("header");
        String ours = refused.field("line") == null || isOfHeader
                ? null
                : message.contains("unknown keys in the envelope")
                        ? InputAdvice.NO_ENVELOPES
                        : advice.ofRefusal(refused.status());
        boolean replaces = theirs != null && (ours != null || refused.status() == 413);
        return (replaces ? message.replace("; " + theirs, "") : message) + (ours == null ? "" : "; " + ours);
    }

    /** Builds the failure that ends the run, with a report of the stored events. */
    CommandFailure ended(CommandFailure why) {
        // The server's remark is about one batch, and would contradict the report of the whole run.
        String cause = why.message().replaceFirst("; nothing was stored$", "");
        return new CommandFailure(why.exitCode(), inUnits(cause) + ". " + report());
    }

    /** Names the events that are stored for certain, and those that may be. */
    public String report() {
        Batch whole = divided;
        return inUnits(done.report(whole == null ? underWay : whole, whole != null));
    }

    /** The last line of a run that worked. */
    String summary() {
        return done.summary() + finished;
    }

    private String inUnits(String text) {
        return rules.split() ? text.replaceAll("\\bline(s? \\d)", "element$1") : text;
    }
}
