package dev.tidemark.cli.events;

import dev.tidemark.cli.terminal.CommandFailure;
import dev.tidemark.cli.terminal.Terminal;
import dev.tidemark.client.Appended;
import dev.tidemark.client.Producer;
import dev.tidemark.client.TidemarkClient;
import dev.tidemark.client.TidemarkException;
import dev.tidemark.client.TidemarkException.Stored;
import dev.tidemark.client.wire.LineReader;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Sends the lines of an input in batches, each only after the one before was acknowledged. Each run is a producer of its own, so a batch
 * that got no answer can be sent again, and is still stored once. If nobody knows in the end whether a batch was stored, the run stops and
 * names the lines in question.
 *
 * <p>One thread; {@link #report} and {@link #isAway} may be called by another.
 */
public final class AppendRun {
    static final int BATCH_LINES_MAX = 1_000;
    static final int BATCH_BYTES_MAX = 1 << 20;
    /** Extra time for a try that begins just before the end. If such a try were cut short, its outcome would stay unknown. */
    private static final Duration LAST_TRY = Duration.ofMinutes(1);
    /** Shorter outages aren't worth a note. */
    private static final long OUTAGE_NS = 2_000_000_000L;

    private static final long REFUSED_PAUSE_MS = 2_000;
    private static final int NOT_UNDERSTOOD = 400;
    /** Statuses of refusals that are about what was sent. */
    private static final Set<Integer> ABOUT_LINES = Set.of(NOT_UNDERSTOOD, 413, 415, 422);

    /** Events known to be stored, and lines that were left out; published as a whole. */
    private record Done(long events, long texts, long throughLine, String firstId, String lastId) {}

    private final String server;
    private final Producer producer;
    private final Terminal terminal;
    private final LineRules rules;
    private final Retry retry;
    private int batchLinesMax = BATCH_LINES_MAX;
    private long batchBytesMax = BATCH_BYTES_MAX;
    private long begunNs;
    /** Status of the failure that was told last; -1 if nothing was told since the server last answered. */
    private int notedStatus = -1;
    /** The lines that go with the next batch. */
    private final List<Batch.Line> lines = new ArrayList<>();

    private long lineBytes;

    private final LongAdder skipped = new LongAdder();

    // written by the running thread, read by any
    private volatile Done done = new Done(0, 0, 0, "", "");
    private volatile boolean away;
    private volatile @Nullable Batch underWay;

    public AppendRun(TidemarkClient.Builder server, String stream, LineRules rules, Retry retry, Terminal terminal) {
        this(
                server,
                client -> client.producer(stream, "tidemark-append-" + UUID.randomUUID(), 0),
                rules,
                retry,
                terminal);
    }

    /** @param producer makes the producer */
    AppendRun(
            TidemarkClient.Builder server,
            Function<TidemarkClient, Producer> producer,
            LineRules rules,
            Retry retry,
            Terminal terminal) {
        TidemarkClient client = server.deadline(retry.time().plus(LAST_TRY))
                .retryIf(this::mayTryAgain)
                .build();
        this.server = client.toString();
        this.producer = producer.apply(client);
        this.terminal = terminal;
        this.rules = rules;
        this.retry = retry;
    }

    // ---- lines

    /**
     * Sends all lines.
     *
     * @throws CommandFailure naming the lines that are stored and those that may be
     * @throws IOException if the input can't be read; {@link #report} names the lines that were sent before
     */
    public void send(LineReader input, long inputBytes) throws IOException {
        try {
            for (byte[] line = input.next(); line != null; line = input.next()) {
                take(input.number(), line);
                if (!input.ready()) {
                    sendLines();
                }
                terminal.progress(() -> done.events() + " events"
                        + (inputBytes > 0 ? ", " + Math.min(100, input.bytesRead() * 100 / inputBytes) + "%" : ""));
            }
        } catch (InputBuffer.Stopped e) {
            // The process is being stopped. The lines that came before are sent.
        }
        sendLines();
    }

    /** Puts a line into the next batch. A full batch is sent before. */
    void take(long number, byte[] bytes) {
        if (rules.isLeftOut(bytes)) {
            return;
        }
        boolean isEnvelope = rules.type().equals(Batch.ENVELOPES);
        if (isEnvelope && ExportNotes.isGap(bytes)) {
            terminal.note(
                    "line " + number + " says that the exported stream lacked events; the copy won't tell its readers: "
                            + new String(bytes, StandardCharsets.UTF_8));
            return;
        }
        Batch.Line line =
                new Batch.Line(number, isEnvelope ? ExportNotes.withoutRedisId(bytes) : bytes, rules.allText());
        Batch.Line good = rules.isBad(bytes) ? asText(line) : line;
        if (good != null) {
            if (lines.size() >= batchLinesMax || lineBytes + good.size() > batchBytesMax) {
                sendLines();
            }
            lines.add(good);
            lineBytes += good.size();
        }
    }

    /** A line that isn't JSON, as text; null if it is left out. */
    private Batch.@Nullable Line asText(Batch.Line bad) {
        if (rules.badLines() == BadLines.text && !bad.isText()) {
            return bad.asText();
        }
        skipped.increment();
        return null;
    }

    void sendLines() {
        if (!lines.isEmpty()) {
            Batch batch = new Batch(lines, rules.type());
            lines.clear();
            lineBytes = 0;
            sendAll(batch);
        }
    }

    // ---- batches

    /** Sends a batch, in parts if it is larger than the server allows, and without the lines that can't be stored. */
    private void sendAll(Batch batch) {
        try {
            send(batch, batch.contentType(), batch.body());
        } catch (TidemarkException e) {
            List<Batch> parts = learnLimit(e) ? batch.split(batchLinesMax, batchBytesMax) : List.of();
            if (parts.size() < 2) {
                parts = withoutRefused(e, batch);
            }
            parts.forEach(this::sendAll);
        }
    }

    /** True if the batch was refused because it is larger than the server allows. Takes over the server's limit. */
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
     * The batch without the lines for which it was refused, as the rules say; no batch if nothing is left.
     *
     * @throws CommandFailure if bad lines end the run, or if the refusal isn't about lines
     */
    private List<Batch> withoutRefused(TidemarkException refused, Batch batch) {
        Set<Long> bad = refusedLines(refused, batch);
        if (rules.badLines() == BadLines.fail || bad.isEmpty()) {
            throw failure(refused, batch);
        }
        if (skipped.sum() == 0) {
            terminal.note("some lines can't be stored as they are, and are counted at the end; the first: "
                    + CommandFailure.refusal(refused, batch::numberOf));
        }
        List<Batch.Line> rest = new ArrayList<>();
        for (Batch.Line line : batch.lines()) {
            if (!bad.contains(line.number())) {
                rest.add(line);
            } else if (refused.status() == NOT_UNDERSTOOD) {
                Batch.Line text = asText(line);
                rest.addAll(text == null ? List.of() : List.of(text));
            } else {
                skipped.increment();
            }
        }
        return rest.isEmpty() ? List.of() : List.of(new Batch(rest, batch.type()));
    }

    /** Numbers in the input of the lines that the server names. A batch of one line needs no naming. */
    private static Set<Long> refusedLines(TidemarkException refused, Batch batch) {
        if (!ABOUT_LINES.contains(refused.status()) || refused.stored() != Stored.NO) {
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

    /**
     * Sends the whole input as one event.
     *
     * @throws CommandFailure if the event wasn't stored, or may not have been
     */
    void sendWhole(String type, byte[] body) {
        Batch batch = new Batch(List.of(new Batch.Line(1, body, false)), type);
        try {
            send(batch, type, body);
        } catch (TidemarkException e) {
            throw failure(e, batch);
        }
    }

    private void send(Batch batch, String type, byte[] body) {
        underWay = batch;
        begunNs = System.nanoTime();
        while (true) {
            try {
                stored(batch, producer.inDoubt() ? producer.resend() : producer.append(type, body));
                return;
            } catch (TidemarkException e) {
                if (!outlasts(e)) {
                    underWay = e.stored() == Stored.UNKNOWN ? batch : null;
                    throw e;
                }
                noteOutage(e);
                pause();
            }
        }
    }

    private void stored(Batch batch, Appended appended) {
        Done before = done;
        String firstId = before.firstId().isEmpty() ? appended.first() : before.firstId();
        done = new Done(
                before.events() + appended.count(),
                before.texts() + batch.texts(),
                batch.last(),
                firstId,
                appended.last());
        underWay = null;
        away = false;
        if (notedStatus >= 0) {
            notedStatus = -1;
            terminal.note("storing again");
        }
    }

    // ---- a server that is away

    /** Tells whether to wait for the server. A server that never answered may be the wrong one. */
    private boolean mayBeTheRightServer(TidemarkException failed) {
        return retry.fromTheStart()
                || done.events() > 0
                || failed.stored() == Stored.UNKNOWN
                || !failed.type().equals(TidemarkException.NOT_CONNECTED);
    }

    private boolean mayTryAgain(TidemarkException failed) {
        boolean again = mayBeTheRightServer(failed)
                && System.nanoTime() - begunNs < retry.time().toNanos();
        if (again) {
            noteOutage(failed);
        }
        return again;
    }

    /**
     * True for a refusal that somebody can mend at the server, such as a revoked token, in a run that goes on forever. At its beginning a
     * run fails instead, because its command line is probably wrong.
     */
    private boolean outlasts(TidemarkException refused) {
        return retry.isForever() && done.events() > 0 && !ABOUT_LINES.contains(refused.status());
    }

    private void noteOutage(TidemarkException why) {
        away = true;
        if (notedStatus != why.status() && System.nanoTime() - begunNs > OUTAGE_NS) {
            notedStatus = why.status();
            terminal.note(CommandFailure.of(why, server, line -> line).message() + "; trying again"
                    + (retry.isForever() ? "" : " for " + retry.time().toSeconds() + "s"));
        }
    }

    private static void pause() {
        try {
            Thread.sleep(REFUSED_PAUSE_MS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw CommandFailure.refused("interrupted");
        }
    }

    /** Number of the last line that is stored. */
    long throughLine() {
        return done.throughLine();
    }

    /** Number of the next request, for a run that takes over from this one. */
    long seq() {
        return producer.seq();
    }

    /** True while the server doesn't take anything. */
    boolean isAway() {
        return away;
    }

    // ---- words

    private CommandFailure failure(TidemarkException e, Batch batch) {
        CommandFailure why = CommandFailure.of(e, server, batch::numberOf);
        if (!mayBeTheRightServer(e)) {
            return why;
        }
        String tried = e.retryable() ? "gave up after " + retry.time().toSeconds() + "s (--retry-for): " : "";
        return new CommandFailure(why.exitCode(), tried + why.message() + ". " + report());
    }

    /** Names the events that are stored for certain, and those that may be. */
    String report() {
        Done known = done;
        Batch open = underWay;
        String sure = "Stored: " + known.events() + " events, up to line " + known.throughLine() + ", last id "
                + known.lastId() + exceptions(known);
        if (open == null) {
            return known.events() == 0 ? "Nothing was stored" : sure + "; nothing after that";
        }
        String lines =
                open.first() == open.last() ? "line " + open.first() : "lines " + open.first() + " to " + open.last();
        return (known.events() == 0 ? "" : sure + ". ") + "Unknown: " + lines + ", all or none; nothing after that";
    }

    /** The last line of a run that worked. */
    String summary() {
        Done known = done;
        return (known.events() == 0
                        ? "0 events"
                        : known.events() + (known.events() == 1 ? " event" : " events") + ", first " + known.firstId()
                                + ", last " + known.lastId())
                + exceptions(known);
    }

    /** Counts the lines that weren't stored as they are. */
    private String exceptions(Done known) {
        long texts = rules.allText() ? 0 : known.texts();
        long leftOut = skipped.sum();
        return (texts == 0
                        ? ""
                        : "; " + texts + (texts == 1 ? " line isn't JSON and is" : " lines aren't JSON and are")
                                + " stored as text")
                + (leftOut == 0 ? "" : "; " + leftOut + (leftOut == 1 ? " line" : " lines") + " left out");
    }
}
