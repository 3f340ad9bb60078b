package dev.tidemark.event.filter;

import dev.tidemark.event.ReservedType;

/** The events that match a {@link Filter}. A finish and a notice match every filter, and a blank none. */
final class FilterSelection implements Selection {
    private final Condition condition;
    private final Payload payload;

    FilterSelection(Filter filter) {
        condition = filter.condition;
        payload = new Payload(filter.paths);
    }

    @Override
    public boolean wants(long ms, long seq, String type, byte[] source, int from, int length) {
        payload.load(type, source, from, from + length);
        boolean matches = ReservedType.is(type) ? !ReservedType.isErased(type) : condition.holds(payload);
        payload.unload();
        return matches;
    }

    @Override
    public boolean wasIncomparable() {
        return payload.incomparable;
    }
}
