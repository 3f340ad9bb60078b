package dev.tidemark.archive.shared;

import dev.tidemark.event.id.Generation;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.event.id.StreamName;
import java.util.function.UnaryOperator;

/**
 * A young stream in memory: its newest {@link EntryHeader}, in few bytes. An idle stream has no other state in memory. Only
 * {@link Rows} writes a row, and any thread reads it without a lock. Take values that must agree from one {@link
 * #state}.
 */
final class Row {
    final String name;
    final long generation;
    private final long createdMs;

    private volatile RowState state;
    /** The time at which the stream is due in the timer queue of {@link Rows}. Guarded by that queue. */
    long dueMs = Long.MAX_VALUE;

    Row(EntryHeader header) {
        name = header.name();
        generation = header.generation();
        createdMs = header.timeMs();
        state = RowState.before(header);
    }

    /** Applies a change. Changes run one at a time, so that none overwrites another. They must do no I/O. */
    synchronized void change(UnaryOperator<RowState> next) {
        state = next.apply(state);
    }

    RowState state() {
        return state;
    }

    StreamId id() {
        return new StreamId(new StreamName(name), new Generation(generation));
    }

    EntryHeader header() {
        return head(state);
    }

    /** The header that one state of this row stands for. */
    EntryHeader head(RowState at) {
        return new EntryHeader(
                at.kind(),
                name,
                generation,
                createdMs,
                at.lifeFromMs(),
                at.attributes(),
                at.keyState(),
                at.encoded(),
                at.decoded());
    }

    EntryHeader.Kind kind() {
        return state.kind();
    }

    Summary summary() {
        return state.summary();
    }

    boolean is(RowState.Mark mark) {
        return state.is(mark);
    }

    boolean hasFolder() {
        return state.hasFolder();
    }

    boolean isYoung() {
        return state.isYoung();
    }
}
