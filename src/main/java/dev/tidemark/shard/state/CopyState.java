package dev.tidemark.shard.state;

/**
 * The flags of {@link ReservationCopies}, and the rules that decide from them whether the tier needs a copy and whether
 * appends may be acknowledged. Immutable, and without I/O.
 *
 * @param bits one for each {@link Flag}
 */
record CopyState(int bits) {

    static final CopyState START = new CopyState(0).with(Flag.NEW_RUN, true);

    enum Flag {
        /** The copies are turned on. */
        BEGUN,
        /** The last copy that was needed has failed, or is late. */
        COPY_LATE,
        /** The last reservation says that only this Redis has the events. */
        UNREPLICATED,
        /**
         * The tier has a copy of the last reservation, and that reservation is unreplicated. If a replica is promoted,
         * the next owner suspects a loss in either case: the replica lacks the copy's number, or it has the
         * reservation, which names the old run.
         */
        RECORDED,
        /** A replica may have a reservation which says that all replicas have the events. */
        VOUCHED,
        /** The shard may use a run that it has left. That is safe after a clean stop, until the first copy. */
        MAY_RETURN,
        /** The last reservation of a hand-over is numbered. */
        ENDED,
        /**
         * The owner has moved to a run that may lack events. Each stripe finds that out only when it reconnects.
         * Reservations carry this flag until then, so that the next owner suspects a loss if this one dies.
         */
        UNCHECKED,
        /** The tier has no copy of a reservation that was written to this run of Redis. */
        NEW_RUN;

        @SuppressWarnings("EnumOrdinal") // The bits are never stored.
        private int bit() {
            return 1 << ordinal();
        }
    }

    boolean is(Flag flag) {
        return (bits & flag.bit()) != 0;
    }

    CopyState with(Flag flag, boolean isSet) {
        return new CopyState(isSet ? bits | flag.bit() : bits & ~flag.bit());
    }

    /** @param isToSpare true if the last reservation lists replicas, and the new primary isn't one of them */
    CopyState afterMove(boolean isToSpare) {
        return with(Flag.NEW_RUN, true).with(Flag.UNCHECKED, is(Flag.UNCHECKED) || is(Flag.UNREPLICATED) || isToSpare);
    }

    /** While the replicas are unsteady, a later unreplicated reservation that they all have stays recorded. */
    CopyState afterWrite(boolean isReplicated, boolean isCopied, boolean areUnsteady) {
        return with(Flag.RECORDED, !isReplicated && (isCopied || (is(Flag.RECORDED) && areUnsteady)))
                .with(Flag.VOUCHED, isReplicated);
    }

    /**
     * @param isLacking true if a replica lacks the reservation
     * @param isAhead true if Redis's clock doesn't bound its limit
     */
    boolean needsCopy(boolean isLacking, boolean isAhead) {
        return isLacking || isAhead || is(Flag.NEW_RUN);
    }

    /** True if appends wait for a copy that has failed, or is late. */
    boolean delaysAppends(boolean isLagging) {
        return is(Flag.COPY_LATE) && needsCopy(isLagging, false);
    }

    /** True if appends may be acknowledged while replicas are missing. */
    boolean allowsAppends() {
        return is(Flag.RECORDED);
    }

    /**
     * True if the reservation must be written again.
     *
     * @param haveChanged true if the replicas' number or ranks differ from those in the reservation
     * @param haveAll true if all replicas but the spares have all events
     * @param isCutOff true while stripes reconnect. Only a lagging replica can't wait for that
     */
    boolean isOutdated(boolean isLagging, boolean haveChanged, boolean haveAll, boolean isCutOff) {
        boolean differs = is(Flag.NEW_RUN) || is(Flag.UNCHECKED) || haveChanged || (is(Flag.UNREPLICATED) && haveAll);
        return (isLagging && (!is(Flag.RECORDED) || is(Flag.COPY_LATE))) || (differs && !isCutOff);
    }
}
