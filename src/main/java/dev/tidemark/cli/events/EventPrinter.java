package dev.tidemark.cli.events;

import dev.tidemark.cli.terminal.CommandFailure;
import dev.tidemark.cli.terminal.Terminal;
import dev.tidemark.client.Event;
import dev.tidemark.client.EventReader;
import dev.tidemark.client.Gap;
import dev.tidemark.client.Matches;
import dev.tidemark.client.Tail;
import dev.tidemark.client.TidemarkException;
import dev.tidemark.event.id.Problem;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Prints events to the output, and gaps as notes. */
final class EventPrinter {
    private static final byte[] LINE_END = {'\n'};

    private final Terminal terminal;
    private final EventForm form;
    private final @Nullable String filter;
    /** Null unless the output has several streams. */
    private @Nullable String stream;

    private long printed;
    /** Written by the thread that prints, and read by the command's thread at the end. */
    private final AtomicLong gaps = new AtomicLong();

    private boolean omitsFinish;
    private long printedMax = Long.MAX_VALUE;

    EventPrinter(Terminal terminal, EventForm form) {
        this(terminal, form, null);
    }

    /**
     * @param filter null for none. With one, the next event of a range may take long, so earlier events are flushed before the wait
     */
    EventPrinter(Terminal terminal, EventForm form, @Nullable String filter) {
        this.terminal = terminal;
        this.form = form;
        this.filter = filter;
    }

    /** A printer that names the stream in each line and note. */
    static EventPrinter naming(String stream, Terminal terminal, EventForm form) {
        EventPrinter printer = new EventPrinter(terminal, form);
        printer.stream = stream;
        return printer;
    }

    void note(String text) {
        terminal.note(stream == null ? text : Problem.visible(stream) + ": " + text);
    }

    /** Leaves out the finish of a stream, and prints at most this many other events. */
    void omitFinish(long eventsMax) {
        omitsFinish = true;
        printedMax = eventsMax;
    }

    /**
     * Prints a range to its end.
     *
     * @throws CommandFailure if the range was cut off, isn't complete, or has a gap
     */
    void printAll(EventReader range) {
        try (range) {
            while (range.hasNext()) {
                print(range.next());
                if (filter != null && !range.ready()) {
                    terminal.flush();
                }
                if (!terminal.outIsTerminal()) {
                    terminal.progress(() -> printed + " events");
                }
            }
        } catch (TidemarkException e) {
            throw cut(e, range.cursor(), range.missingMembers());
        } finally {
            terminal.clearProgress();
            terminal.flush();
            noteIncomparable(range.incomparable());
            range.hint().ifPresent(this::note);
        }
        explainNoMatch();
        checkNoGap();
    }

    boolean hasPassedGap() {
        return gaps.get() > 0;
    }

    /** @throws CommandFailure if a gap was noted, so that a script doesn't take the output for all events */
    void checkNoGap() {
        if (hasPassedGap()) {
            throw lacking(gaps.get());
        }
    }

    static CommandFailure lacking(long gaps) {
        return CommandFailure.refused("events are missing in " + (gaps == 1 ? "1 gap" : gaps + " gaps"));
    }

    /**
     * Prints a hint if a filter with {@code @.data.} has matched nothing. Printed events have their payload in {@code data}, which suggests that wrong path.
     */
    private void explainNoMatch() {
        if (printed == 0 && filter != null && filter.contains("@.data.")) {
            terminal.note(
                    "nothing matched. @ is the payload, which is printed as \"data\": except in a collection, try @.name for @.data.name");
        }
    }

    private CommandFailure cut(TidemarkException why, @Nullable String cursor, List<Integer> missing) {
        if (why.type().equals(TidemarkException.INCOMPLETE)) {
            return CommandFailure.refused(incomplete(lack(missing), cursor));
        }
        Throwable cause = CommandFailure.cause(why);
        String reason = why.status() > 0
                ? CommandFailure.refusal(why, line -> line)
                : cause == null ? "it has no end line" : String.valueOf(cause.getMessage());
        return CommandFailure.refused("the answer was cut after " + printed + " events: " + reason
                + (cursor == null ? "" : "; the last cursor is " + cursor));
    }

    private static String lack(List<Integer> missing) {
        return missing.isEmpty()
                ? "the server couldn't give everything"
                : "no answer from " + (missing.size() == 1 ? "member " : "members ")
                        + missing.stream().map(String::valueOf).collect(Collectors.joining(", "));
    }

    private String incomplete(String lack, @Nullable String cursor) {
        return "the answer isn't complete: " + lack + " (" + printed + " events, cursor "
                + (cursor == null ? "none" : cursor) + ")";
    }

    /** Describes what the printed result of {@link NewestMatches} lacks. */
    String incomplete(Tail found) {
        String lack = found.next() != null
                ? "the matches take more than " + NewestMatches.HELD_MIB_MAX
                        + " MiB; get older ones with read --reverse --before " + found.next()
                : found.gaps().isEmpty() ? lack(found.missingMembers()) : "matches may be missing in a gap";
        return incomplete(lack, found.cursor());
    }

    void print(Matches found) {
        found.tail().gaps().forEach(this::note);
        found.tail().events().forEach(this::print);
        terminal.flush();
        noteIncomparable(found.incomparable());
        explainNoMatch();
    }

    void noteIncomparable(long events) {
        if (events > 0) {
            terminal.note(
                    "the filter skipped " + (events == 1 ? "1 event" : events + " events")
                            + " with a value that it can't compare: 5 and \"5\" differ, and number(@.name) reads only plain numbers");
        }
    }

    void print(Event event) {
        if ((omitsFinish && event.isFinish()) || printed == printedMax) {
            return;
        }
        terminal.print(stream == null ? form.print(event) : form.print(stream, event));
        terminal.print(LINE_END);
        printed++;
    }

    void note(Gap gap) {
        gaps.incrementAndGet();
        String from = gap.from() == null ? "the start" : gap.from();
        String events = gap.events() == 0 ? "events" : gap.events() == 1 ? "1 event" : gap.events() + " events";
        String member = gap.member() == Gap.NO_MEMBER ? "" : " of member " + gap.member();
        note("gap: " + events + member + " from " + from + " to " + (gap.to() == null ? "?" : gap.to())
                + " can't be given (" + gap.reason() + ")"
                + (gap.earliest() == null ? "" : "; the earliest is " + gap.earliest()));
    }
}
