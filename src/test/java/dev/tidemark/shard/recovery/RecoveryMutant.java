package dev.tidemark.shard.recovery;

/** A bug that somebody might build into {@link RecoveredState#of}: it overlooks a piece of evidence, or draws a wrong conclusion. */
public enum RecoveryMutant {
    NONE,
    BELIEVES_THAT_REDIS_SYNCS,
    OVERLOOKS_A_RESTART_OF_THE_MACHINE,
    TAKES_A_KILL_FOR_A_STOP,
    GOES_ON_AT_THE_CLOCK,
    // Only a cluster's shard has this evidence.
    OVERLOOKS_THE_CLAIM_IN_THE_TIER,
    OVERLOOKS_THE_DOUBTS_OF_NODES,
    OVERLOOKS_A_STOP_MARK;

    public RecoveredState recover(Evidence given) {
        Evidence.Acknowledged acknowledged = given.acknowledged();
        Evidence.Claims claims = given.claims();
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
                new Evidence.Claims(
                        claims.epochInRedis(),
                        this == OVERLOOKS_THE_CLAIM_IN_THE_TIER ? 0 : claims.epochInTier(),
                        this != OVERLOOKS_THE_DOUBTS_OF_NODES && claims.doubted(),
                        this != OVERLOOKS_A_STOP_MARK && claims.tierIsWhole()),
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
