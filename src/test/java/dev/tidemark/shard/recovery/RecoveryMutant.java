package dev.tidemark.shard.recovery;

/** A bug that somebody might build into {@link RecoveredState#of}: it overlooks a piece of evidence, or draws a wrong conclusion. */
public enum RecoveryMutant {
    NONE,
    BELIEVES_THAT_REDIS_SYNCS,
    OVERLOOKS_A_RESTART_OF_THE_MACHINE,
    TAKES_A_KILL_FOR_A_STOP,
    GOES_ON_AT_THE_CLOCK;

    public RecoveredState recover(Evidence given) {
        Evidence.Acknowledged acknowledged = given.acknowledged();

        RecoveredState right = RecoveredState.of(new Evidence(
                given.reserved(),
                this == OVERLOOKS_A_RESTART_OF_THE_MACHINE
                        ? new Evidence.Acknowledged(
                                acknowledged.isKnown(), acknowledged.isKnown(), acknowledged.newest())
                        : acknowledged,
                given.archived(),
                this == BELIEVES_THAT_REDIS_SYNCS
                        ? new Evidence.Redis(given.redis().runId(), false, true)
                        : given.redis(),
                given.hadStreams(),
                given.claims(),
                given.copies(),
                given.nowMs()));
        return new RecoveredState(
                this == GOES_ON_AT_THE_CLOCK ? Math.min(right.startMs(), given.nowMs()) : right.startMs(),
                this == TAKES_A_KILL_FOR_A_STOP || right.clean(),
                right.stop(),
                right.lostBelowMs(),
                right.lossMark(),
                right.lastIsKnown(),
                right.doubt());
    }
}
