package dev.tidemark.cluster;

import dev.tidemark.archive.data.ReservationFile.Reservation;
import dev.tidemark.cluster.SimulatedRedis.Mutant;
import dev.tidemark.shard.PortMutants;
import dev.tidemark.shard.recovery.Evidence;
import dev.tidemark.shard.recovery.RecoveredState;
import dev.tidemark.shard.recovery.RecoveryMutant;
import dev.tidemark.shard.state.Succession;
import dev.tidemark.tier.StopMark;
import io.vertx.core.Future;
import org.jspecify.annotations.Nullable;

/**
 * The start of a simulated server: Redis and the tier behind the ports of the real {@link Succession}, and as evidence for the real
 * {@link RecoveredState}. No step counts on the replica to have the claim.
 */
final class SimulatedTakeOver implements Succession.Ports {
    private final SimulatedServer server;
    private final SimulatedShard shard;
    private final SimulatedMachine machine;
    private final RecoveryMutant recovery;

    /** True once Redis has answered between the look at the tier and its claim. */
    boolean hasAskedRedis;

    boolean hasClaimedTier;
    boolean hasRestored;

    private @Nullable Reservation inRedis;
    private @Nullable Reservation inherited;
    private @Nullable Reservation inMark;
    private boolean restored;

    SimulatedTakeOver(SimulatedServer server) {
        this(
                server,
                server.mutant == Mutant.GOES_ON_AT_THE_CLOCK
                        ? RecoveryMutant.GOES_ON_AT_THE_CLOCK
                        : RecoveryMutant.NONE);
    }

    SimulatedTakeOver(SimulatedServer server, RecoveryMutant recovery) {
        this.recovery = recovery;
        this.server = server;
        shard = server.shard;
        machine = server.machine;
    }

    /** Claims the prefix at once, and takes the other steps on the machine's loop. */
    Future<Void> start(boolean doubted) {
        Succession.Ports ports = server.mutant == Mutant.CLAIMS_THE_TIER_WITHOUT_ASKING_REDIS
                ? PortMutants.without(Succession.Ports.class, this, "redisHasStreams", Future.succeededFuture(true))
                : this;
        return Succession.run(ports, doubted).compose(claims -> machine.atTier(() -> server.begin(recover(claims))));
    }

    private RecoveredState recover(Evidence.Claims claims) {
        RecoveredState recovered = recovery.recover(new Evidence(
                new Evidence.Reserved(inherited, inherited == null ? 0 : inherited.highMs(), restored),
                Evidence.Acknowledged.NONE,
                shard.idOf(server.stream.watermark),
                shard.redis(),
                // An owner that has reserved ids has also registered the stream.
                server.stream.watermark > 0 || inherited != null,
                claims,
                machine.clock().wallMs()));
        shard.checkRecovered(server, claims, recovered);
        return recovered;
    }

    @Override
    public Future<?> claimRedis() {
        return machine.reachesRedis().getAsBoolean() && server.connect()
                ? Future.succeededFuture()
                : Future.failedFuture("refused");
    }

    @Override
    public long epochInRedis() {
        return server.prefix.othersClaim();
    }

    @Override
    public Future<?> readRedis() {
        inRedis = shard.primary.reservation();
        return Future.succeededFuture();
    }

    @Override
    public Future<Long> seeTierOwner() {
        return machine.atTier(() -> Future.succeededFuture(server.tier.see()));
    }

    @Override
    public Future<Boolean> redisHasStreams() {
        return machine.step(() -> {
            hasAskedRedis = true;
            return server.open ? Future.succeededFuture(true) : Future.failedFuture("the connection has ended");
        });
    }

    /** This tier is always mounted. */
    @Override
    public Future<?> claimTier(boolean mustBeUsed) {
        return machine.atTier(() -> {
            shard.checkTierClaim(server, server.tier::succeed);
            hasClaimedTier = true;
            return Future.succeededFuture();
        });
    }

    @Override
    public Future<Boolean> restore() {
        return machine.atTier(() -> {
            inMark = server.tier
                    .restore()
                    .map(StopMark::reservation)
                    .map(shard::reservationOf)
                    .orElse(null);
            hasRestored = true;
            return Future.succeededFuture(inMark != null);
        });
    }

    @Override
    public Future<?> inheritReservation(boolean ofMark) {
        inherited = ofMark ? inMark : inRedis;
        restored = !ofMark && inRedis != null;
        return Future.succeededFuture();
    }
}
