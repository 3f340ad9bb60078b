package dev.tidemark.cluster;

/** Bugs that are built into a {@link SpreadSimulation}, each with the words of the check that must find it. */
enum SpreadMutant {
    NONE(""),
    /** A member takes appends without telling the others how far its ids are. */
    NO_REACH_AFTER_A_START("sorts below an event that was acknowledged before"),
    /** A member without an owner counts as one that has reached everything, and has no events. */
    SKIPS_A_DEAD_MEMBER("lacks"),
    /** A reader's cursor loses the floor of one member. */
    CURSOR_WITHOUT_A_FLOOR("twice"),
    /** A reader isn't told of one member's losses. */
    DROPS_THE_GAPS_OF_A_MEMBER("wasn't told"),
    /** A hand-over doesn't name the members' frontiers. */
    HANDS_OVER_WITHOUT_FRONTIERS("below a sealed position"),
    /** The head takes a member that doesn't answer for one that has confirmed. */
    CONFIRMS_FOR_A_DEAD_MEMBER("member"),
    /** The head's next owner doesn't go on with a change. */
    NEXT_OWNER_DOES_NOT_GO_ON("unfinished");

    final String symptom;

    SpreadMutant(String symptom) {
        this.symptom = symptom;
    }
}
