package dev.tidemark.simulation;

import dev.tidemark.event.id.Generation;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.server.config.ConfigurationKey;
import dev.tidemark.simulation.machine.World;
import dev.tidemark.stream.LiveStream;
import java.util.BitSet;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;

/** The histories of all streams. Decides what each fault may take from them; everything else must stay. */
final class Model {
    /** Longest time until the tier has a creation, a change or a deletion. */
    static final long RECORD_LAG_MS = 4_000;
    /** Time on top of a lag, for sealing, beats, and ids that are ahead of the clock. */
    private static final long SLACK_MS = 20_000;

    private final World world;
    private final Plan plan;
    private final Site site;
    final SilentLosses silentLosses;
    final ErasedPayloads payloads;
    private final Map<Generation, History> histories = new LinkedHashMap<>();
    private final Map<StreamKind, Map<Long, History.Sent>> sent = new TreeMap<>();
    /** For each name, the number of losses before its first creation that had no response. */
    private final Map<StreamKind, Long> creations = new TreeMap<>();

    /** The shards that haven't started since the last loss. */
    private final BitSet lostSinceStart = new BitSet();

    private long losses;
    /** Nodes that have seen a loss also doubt an owner that starts and dies soon after it. */
    private long doubtedUntilMs;

    /** The same for each shard from its first start after the loss, which an unreachable tier may have delayed. */
    private final Map<Integer, Long> shardsDoubtedUntilMs = new TreeMap<>();

    Model(World world, Plan plan, Site site) {
        this.world = world;
        this.plan = plan;
        this.site = site;
        silentLosses = new SilentLosses(world, site);
        payloads = new ErasedPayloads(world, site, this);
        site.onRestart = this::restart;
    }

    Collection<History> all() {
        return histories.values();
    }

    History of(Generation generation) {
        return histories.get(generation);
    }

    Map<Long, History.Sent> sent(StreamKind kind) {
        return sent.computeIfAbsent(kind, none -> new TreeMap<>());
    }

    /** A number that rises with each fault that may take data. */
    long losses() {
        return losses + world.bootId;
    }

    boolean hasLostData() {
        return losses > 0;
    }

    // ---- streams

    void creating(StreamKind kind) {
        creations.putIfAbsent(kind, losses());
    }

    /** Notes the incarnation that a creation has made. */
    History created(StreamKind kind, StreamId id) {
        world.check(creations.containsKey(kind) || hasLostData(), "nobody has created %s", id);
        History fresh = new History(world, kind, id, sent(kind), new GapEnds(world, id, this::losses), silentLosses);
        fresh.mayHaveGap = !Long.valueOf(losses()).equals(creations.remove(kind));
        fresh.changedMs = world.time.elapsedMs();
        histories.put(id.generation(), fresh);
        return fresh;
    }

    /** Checks which incarnation the shard has, without using it. Null if there is none. */
    History look(StreamKind kind) {
        LiveStream stream = site.find(kind.stream);
        History present = stream == null
                        || (stream.membership() != null && !stream.membership().isLive())
                ? null
                : Objects.requireNonNullElseGet(of(stream.id().generation()), () -> created(kind, stream.id()));
        for (History other : all()) {
            if (other.kind == kind && !other.equals(present) && !other.isGone) {
                boolean isOver = kind == StreamKind.EXPIRING
                        && (other.mayHaveGap || world.time.latestWallMs() >= other.activeMs + StreamKind.EXPIRES_MS);
                world.check(other.mayBeGone || isOver, "%s is gone", other.id);
                deleted(other);
            }
        }

        if (present != null) {
            world.check(!present.isGone || present.mayReturn, "%s is back after its deletion", present.id);
            world.check(stream.settings().liveMaxEvents() >= present.setting, "%s has lost a setting", present.id);
            present.isGone = false;
            if (stream.finish() != null) {
                present.checkIdleTime(stream.finish());
            }
        }
        return present;
    }

    void deleted(History stream) {
        stream.isGone = true;
        stream.changedMs = world.time.elapsedMs();
    }

    /** Notes that events count as archived for clients. */
    void archived(History stream, Position through) {
        stream.folded = Position.max(stream.folded, through);
        if (plan.inCluster()) {
            stream.copied = Position.max(stream.copied, through);
        }
    }

    /** Notes what must be folded or copied by now, because its lag has passed without a fault. */
    void age() {
        long foldMs = site.owner.configuration.get(ConfigurationKey.FOLD_MAX_LAG) + SLACK_MS;
        long copyMs = foldMs + site.owner.configuration.get(ConfigurationKey.TIER_MAX_LAG);
        long calmMs = world.time.elapsedMs() - site.calmSinceMs();
        for (History stream : all()) {
            if (Math.min(calmMs, world.time.elapsedMs() - stream.changedMs) > RECORD_LAG_MS) {
                stream.isCreationCopied = true;
                stream.isDeletionCopied = stream.isGone;
                stream.copiedSetting = stream.setting;
            }
            for (History.Sent event : stream.events.values()) {
                long ageMs = event.mayBeLost ? 0 : Math.min(calmMs, world.time.elapsedMs() - event.knownMs);
                stream.folded = ageMs > foldMs ? Position.max(stream.folded, event.id) : stream.folded;
                stream.copied = ageMs > copyMs ? Position.max(stream.copied, event.id) : stream.copied;
            }
        }
    }

    // ---- faults

    private void restart(int shard) {
        if (lostSinceStart.get(shard) && plan.processes() > 1 && doubtedUntilMs > 0) {
            shardsDoubtedUntilMs.putIfAbsent(shard, world.time.elapsedMs() + 10_000);
        }
        if (world.time.elapsedMs() < shardsDoubtedUntilMs.getOrDefault(shard, 0L)) {
            lostSinceStart.set(shard);
        }
        for (History stream : all()) {
            stream.mayHaveGap |= stream.hasPassedRefusal || (stream.hadRefusal && !stream.kind.isFinalWhenRead());
            if (lostSinceStart.get(shard)) {
                // A start can't tell which streams are newer than the loss. Only memory had some records of groups.
                stream.mayHaveGap = true;
                stream.groups.values().forEach(GroupHistory::doubt);
            }
        }
        losses += lostSinceStart.get(shard) ? 1 : 0;
        lostSinceStart.set(shard, plan.processes() > 1 && world.time.elapsedMs() < doubtedUntilMs);
    }

    /** Notes that Redis has lost data. A cluster's disks never count, because the next owner has another. */
    void lose(boolean diskToo) {
        losses++;
        lostSinceStart.set(0, plan.shards());
        shardsDoubtedUntilMs.clear();
        doubtedUntilMs = site.processes.isEmpty() ? 0 : world.time.elapsedMs() + 10_000;
        boolean onlyTier = diskToo || plan.inCluster();
        sent.values().forEach(events -> events.values().forEach(event -> event.mayBeLost |= event.id == null));
        for (History stream : all()) {
            if (stream.isDeletionSent && stream.kind.members() > 1) {
                // The head may forget a deletion that other members have carried out.
                stream.events.values().forEach(event -> event.mayBeLost = true);
            }
            stream.mayHaveGap = true;
            stream.folded = onlyTier ? stream.copied : stream.folded;
            stream.events.tailMap(stream.folded, false).values().forEach(event -> event.mayBeLost |= !event.isCopied);
            stream.groups.values().forEach(GroupHistory::doubt);
            if (diskToo) {
                stream.groups.values().forEach(group -> {
                    group.exists = false;
                    group.isDeleted = false;
                });
            }
            if (onlyTier) {
                stream.mayBeGone |= !stream.isCreationCopied;
                stream.mayReturn |= !stream.isDeletionCopied
                        && (stream.isGone || stream.mayBeGone || stream.kind == StreamKind.EXPIRING);
                stream.setting = stream.copiedSetting;
            }
        }
        sent.values()
                .forEach(events -> events.values()
                        .forEach(event -> event.isForgotten |= event.mayBeLost && event.attemptsUnderWay > 0));
    }

    /** Notes that only a backup is left, which has each stream up to a position, and no groups. */
    void restore(Map<History, Position> saved) {
        saved.forEach((stream, through) -> {
            stream.copied = through;
            stream.events.values().forEach(event -> event.isCopied = false);
        });
        lose(true);
    }

    void damageYoungStreams() {
        losses++;
        for (History stream : all()) {
            if (stream.kind.arrivesInOrder()) {
                stream.mayHaveGap = true;
                stream.setting = 0;
                sent(stream.kind).values().forEach(event -> event.mayBeLost = true);
            }
            // A journal is a young stream too, and may lose the creation or the deletion of a group.
            for (GroupHistory group : stream.groups.values()) {
                group.doubt();
                group.exists = false;
                group.isDeleted = false;
            }
        }
    }

    void setClockBack(long byMs) {
        for (History stream : all()) {
            stream.activeMs -= byMs;
            stream.writableMs -= byMs;
        }
    }
}
