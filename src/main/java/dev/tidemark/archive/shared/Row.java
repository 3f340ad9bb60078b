package dev.tidemark.archive.shared;

import dev.tidemark.event.id.Generation;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.event.id.StreamName;
import java.util.function.UnaryOperator;

/**
 * All that memory holds of a young stream that nobody uses: its newest {@link Head}, in few bytes. Only {@link Rows} writes. Any thread reads,
 * without a lock. Facts that must agree come from one {@link #state}.
 */
final class Row {
    final String name;
    final long generation;
    private final long createdMs;

    private volatile RowState state;
    /** Its place among the times that {@link Rows} keeps, and guarded with those. */
    long dueMs = Long.MAX_VALUE;

    Row(Head head) {
        name = head.name();
        generation = head.generation();
        createdMs = head.timeMs();
        state = RowState.before(head);
    }

    /** Changes take turns, so that none undoes another. They do no I/O. */
    synchronized void change(UnaryOperator<RowState> next) {
        state = next.apply(state);
    }

    RowState state() {
        return state;
    }

    StreamId id() {
        return new StreamId(new StreamName(name), new Generation(generation));
    }

    Head head() {
        return head(state);
    }

    Head head(RowState at) {
        return new Head(
                at.kind(), name, generation, createdMs, at.lifeFromMs(), at.attributes(), at.note(), at.encoded());
    }

    Head.Kind kind() {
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
