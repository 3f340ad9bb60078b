package dev.tidemark.event.settings;

/**
 * The role of a stream among the members of a spread stream. All members have the same name and generation.
 *
 * @param index 0 for the head
 * @param state of the whole stream; only the head's counts
 * @param lostBelowMs the member was lost and recreated, so its events before this time may be missing; else 0
 */
public record Membership(int index, State state, long lostBelowMs) {
    /** The head of a new stream. */
    public static final Membership NEW_HEAD = new Membership(0, State.CREATING);

    public Membership(int index, State state) {
        this(index, state, 0);
    }

    /** The states of a spread stream. Clients see it only while it is live. */
    public enum State {
        CREATING,
        LIVE,
        DELETING
    }

    public boolean isHead() {
        return index == 0;
    }

    public boolean isLive() {
        return state == State.LIVE;
    }
}
