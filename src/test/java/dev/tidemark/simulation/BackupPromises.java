package dev.tidemark.simulation;

import dev.tidemark.archive.format.Excerpt;
import dev.tidemark.catalog.StoredLoss;
import dev.tidemark.catalog.StreamRecord;
import dev.tidemark.event.Erasure;
import dev.tidemark.event.Event;
import dev.tidemark.event.Finish;
import dev.tidemark.event.ReservedType;
import dev.tidemark.event.id.Gap;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.event.settings.Setting;
import dev.tidemark.keeper.KeeperStream;
import dev.tidemark.simulation.machine.World;
import dev.tidemark.tier.MemberStore;
import dev.tidemark.tier.ObjectStore;
import dev.tidemark.tier.StreamObjects;
import dev.tidemark.tier.TierListing;
import dev.tidemark.tier.backup.BackupSource;
import dev.tidemark.tier.backup.BackupSource.Part;
import dev.tidemark.tier.backup.Restore;
import dev.tidemark.tier.segment.Segment;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.IntFunction;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

/**
 * The things that one run of a backup owes, noted before it begins. The {@link Model} knows the streams of {@link Writers}. For journals,
 * collections and other streams, the state of their owners counts.
 */
final class BackupPromises {
    /** A stream, a member or a journal in its owner's memory. */
    private record Seen(StreamRecord record, Position end) {}

    /** The things that clients knew of a stream. */
    private record Due(Set<Position> events, long setting, Position finish, boolean isGone) {}

    /**
     * The words of the backup about itself.
     *
     * @param incomplete the streams that the last run hasn't completed
     * @param holes the streams for which any run has reported a hole
     */
    record Claims(Set<String> incomplete, Set<String> holes) {}

    /** http.md: the order of a stream with stripes is final a few milliseconds after an append, plus the delays of the simulated network. */
    static final long STRIPES_FINAL_MS = 350;

    private final World world;
    private final Site site;
    private final Model model;
    private final BackupStore store;
    private final Set<String> objectsBefore;
    private final long losses;
    private final Map<Part, Seen> seen;
    private final Map<History, Due> due = new LinkedHashMap<>();

    /** True if events have become due during the run. Only a restore shows those. */
    boolean owesMore;

    BackupPromises(World world, Site site, Model model, BackupStore store) {
        this.world = world;
        this.site = site;
        this.model = model;
        this.store = store;
        objectsBefore = new TreeSet<>(store.objects.keySet());
        losses = model.losses();
        seen = look();
        for (History stream : model.all()) {
            Position through = finalThrough(stream);
            due.put(
                    stream,
                    new Due(
                            new TreeSet<>(stream.events.headMap(through, true).keySet()),
                            stream.setting,
                            stream.finish,
                            stream.isGone));
        }
    }

    /** failures.md: provisional events aren't backed up. */
    private Position finalThrough(History stream) {
        if (stream.kind.isFinalWhenRead()) {
            return Position.MAX;
        }
        Position through = Position.max(stream.sealed, Position.max(stream.settled, stream.folded));
        if (stream.kind.hasWindow()) {
            return through;
        }
        // A fault may keep another stripe's earlier append in flight.
        boolean isCalm = site.calmSinceMs() <= world.time.elapsedMs();
        Position passed =
                site.find(stream.kind.stream) instanceof KeeperStream kept ? kept.finalThrough() : Position.ZERO;
        return stream.events.values().stream()
                .filter(event -> !event.id.isAfter(passed)
                        || (isCalm && event.knownMs + STRIPES_FINAL_MS <= world.time.elapsedMs()))
                .map(event -> event.id)
                .reduce(through, Position::max);
    }

    /** Notes events that a group has passed before its journal is copied. The backup must have those too. */
    void passed(History stream, Collection<Position> events) {
        if (due.containsKey(stream)) {
            owesMore |= due.get(stream).events.addAll(events);
        }
    }

    private Map<Part, Seen> look() {
        Map<Part, Seen> all = new LinkedHashMap<>();
        for (int shard = 0; shard < site.plan.shards(); shard++) {
            for (var live : site.shard(shard).streams().list(List.of(""), "", 1_000)) {
                StreamName name = live.id().name();
                int members = live.settings().spread();
                for (int member = 0; member < members; member++) {
                    see(name, members > 1 ? member : BackupSource.WHOLE, all);
                    see(name.checkpoints(), members > 1 ? member : BackupSource.WHOLE, all);
                }
                see(name.journal(), BackupSource.WHOLE, all);
            }
        }
        return all;
    }

    private void see(StreamName name, int member, Map<Part, Seen> all) {
        if (site.shard(site.shardOf(name.owner(), Math.max(0, member)))
                        .streams()
                        .find(name)
                instanceof KeeperStream stream) {
            Position end =
                    stream.settings().arrivesInOrder() && !stream.snapshot().endsWithLoss()
                            ? stream.newestKnown()
                            : Position.ZERO;
            all.put(new Part(stream.id(), member), new Seen(stream.record(), end));
        }
    }

    /** The parts that were there before the run, and still are. */
    private List<Part> staying() {
        return seen.keySet().stream().filter(look()::containsKey).toList();
    }

    /** @param before the streams of an earlier restore of the same store */
    void checkRestored(Map<StreamName, RestoredStream> restored, Map<StreamName, RestoredStream> before, Claims claims)
            throws IOException {
        List<Part> staying = staying();
        for (RestoredStream stream : restored.values()) {
            checkSound(stream, claims);
            RestoredStream earlier = before.get(stream.record().id().name());
            if (earlier != null && earlier.record().id().equals(stream.record().id())) {
                checkKeeps(earlier, stream);
            }
        }
        backed().forEach((part, stream) -> checkIsRestored(part, stream, restored));
        due.forEach((stream, owed) -> {
            RestoredStream found = restored.get(stream.kind.stream);
            boolean stays = staying.stream().anyMatch(part -> part.id().equals(stream.id))
                    && (losses == model.losses() || !stream.mayBeGone);
            boolean isClaimed = !claims.incomplete.contains(stream.kind.stream.value());
            if (found == null || !found.record().id().equals(stream.id)) {
                world.check(!(stays && isClaimed), "the backup lacks %s", stream.id);
            } else {
                // A stream that was deleted during the run is either left out, or as complete as any other.
                boolean isComplete = isClaimed && (stays || losses == model.losses());
                world.check(!owed.isGone || stream.mayReturn, "the backup brings %s back", stream.id);
                checkEvents(stream, owed, found, isComplete);
                if (isComplete) {
                    checkState(stream, owed, found);
                }
            }
        });
    }

    // ---- any backup, also an interrupted one

    /** Checks that each gap has a cause, and that the record is no older than the events. */
    private void checkSound(RestoredStream stream, Claims claims) {
        StreamRecord record = stream.record();
        StreamId id = record.id();
        History known = id.name().isJournal() ? null : model.of(id.generation());
        boolean hasHole = claims.holes.contains(id.name().value());
        boolean mayHaveGap =
                known == null ? model.hasLostData() || !record.fixed().arrivesInOrder() : known.mayHaveGap;
        for (Gap gap : stream.gaps()) {
            boolean hasCause = gap.reason() == Gap.Reason.EXPIRED
                    ? id.name().isJournal()
                            || record.settings().containsKey(Setting.ARCHIVE_MAX_AGE)
                            || id.name().equals(LimitedClient.NAME)
                            || !gap.to().isAfter(record.erasure().through())
                    : mayHaveGap
                            || hasHole
                            || !gap.to().isAfter(record.erasure().through());
            world.check(hasCause, "the restored %s has a gap without a cause: %s", id, gap);
        }
        // A server that loses events between its fold and their copy can't send them.
        boolean isOvertaken = losses != model.losses()
                && stream.damage().stream().allMatch(what -> what.endsWith("the server couldn't read them"));
        world.check(
                stream.damage().isEmpty()
                        || isOvertaken
                        || hasHole
                        || claims.incomplete.contains(id.name().value()),
                "the restore of %s finds %s",
                id,
                stream.damage());
        world.check(
                stream.events().isEmpty()
                        || Finish.of(stream.events().lastEntry().getValue()) == null
                        || record.mayEnd(),
                "the restored record of %s doesn't allow for its finish",
                id);
    }

    /** A restore writes each stream and its journals, up to their ends and with their erasures. Members become stripes, up to their cut. */
    private void checkIsRestored(Part part, Restore.BackedUpStream stream, Map<StreamName, RestoredStream> restored) {
        StreamId id = part.id();
        RestoredStream found = restored.get(id.name());
        RestoredStream owner = restored.get(id.name().owner());
        boolean isFound = found != null && found.record().id().equals(id);
        if (part.member() == BackupSource.WHOLE) {
            boolean isLeftOut = id.name().isJournal()
                    && (owner == null
                            || (id.name().isOfCheckpoints()
                                    && !owner.record().fixed().isCollection()));
            world.check(isFound || isLeftOut, "the restore leaves %s out", id);
            Position end = stream.segments().through();
            world.check(
                    !isFound
                            || !found.last().isBefore(end)
                            || stream.record().erasure().covers(end),
                    "the restored %s ends before %s",
                    id,
                    end);
        }
        Erasure erasure = stream.record().erasure();
        world.check(
                !isFound
                        || erasure.isEmpty()
                        || (Stream.concat(Stream.of(erasure.through()), erasure.singles().keySet().stream())
                                        .allMatch(found.record().erasure()::covers)
                                && found.record()
                                        .erasure()
                                        .with(erasure.copies(), 0)
                                        .equals(found.record().erasure())),
                "the restore forgets erasures of %s",
                id);
    }

    /** The tier that a cluster's restore makes has each part of the present streams in its shard. */
    void checkShards(IntFunction<ObjectStore> shards) throws IOException {
        Map<Part, Restore.BackedUpStream> backed = backed();
        for (Part part : staying()) {
            Restore.BackedUpStream wanted = backed.get(part);
            ObjectStore shard = shards.apply(site.shardOf(part.id().name().owner(), Math.max(0, part.member())));
            world.check(
                    streamsIn(shard).stream()
                            .anyMatch(found -> found.record().equals(wanted.record())
                                    && found.segments()
                                            .through()
                                            .equals(wanted.segments().through())
                                    && !found.segments()
                                            .skipped()
                                            .isAfter(wanted.segments().skipped())),
                    "the restore of a cluster lacks some of %s",
                    part);
        }
    }

    void checkKeeps(RestoredStream earlier, RestoredStream stream) {
        StreamId id = stream.record().id();
        for (Position event : earlier.events().keySet()) {
            world.check(
                    stream.events().containsKey(event)
                            || stream.record().erasure().covers(event)
                            // Each restore ends a spread collection with a notice of its own.
                            || Arrays.equals(
                                    earlier.events().get(event).payload(),
                                    ReservedType.endOfCollection().payload())
                            || (id.name().isJournal()
                                    && event.isBefore(stream.events().firstKey())),
                    "the backup of %s has lost %s",
                    id,
                    event);
        }
    }

    // ---- the streams of the model

    private void checkEvents(History stream, Due owed, RestoredStream found, boolean isComplete) {
        for (Event event : found.events().values()) {
            if (Finish.of(event) == null) {
                History.Sent sent = stream.sent(event);
                world.check(
                        !sent.isRefused && sent.equals(stream.events.getOrDefault(event.id(), sent)),
                        "the backup of %s has event %d at %s",
                        stream.id,
                        sent.number,
                        event.id());
            }
        }
        for (Position id : stream.events.keySet()) {
            if (found.events().containsKey(id) || stream.maySilentlyLack(id)) {
                continue;
            }
            boolean isPassed = id.isBefore(found.last());
            world.check(
                    stream.mayLack(id) || !(isPassed || (isComplete && owed.events.contains(id))),
                    "the backup of %s lacks %s, which no fault has taken",
                    stream.id,
                    id);
            world.check(
                    !isPassed || found.gaps().stream().anyMatch(gap -> id.isAfter(gap.from()) && !id.isAfter(gap.to())),
                    "the restored %s lacks %s outside the gaps %s",
                    stream.id,
                    id,
                    found.gaps());
        }
    }

    private void checkState(History stream, Due owed, RestoredStream found) {
        long setting = (Long) found.record().settings().get(Setting.LIVE_MAX_EVENTS);
        world.check(
                losses != model.losses() || owed.setting == 0 || setting >= owed.setting * stream.kind.members(),
                "the backup of %s has an old setting: %d",
                stream.id,
                setting);
        world.check(
                owed.finish == null || stream.mayHaveGap || found.last().equals(owed.finish),
                "the backup of %s lacks its finish",
                stream.id);
    }

    // ---- all streams, members and journals, if no fault has taken data during the run

    /** Checks the records and the ends of the segments, which takes no restore. */
    void checkObjects(Claims claims) throws IOException {
        if (losses != model.losses()) {
            return;
        }
        Map<Part, Restore.BackedUpStream> backed = backed();
        List<Part> staying = staying();
        backed.keySet().forEach(part -> checkIsWanted(part, staying, claims));
        for (Part part : seen.keySet()) {
            StreamRecord record = seen.get(part).record;
            Restore.BackedUpStream found = backed.get(part);
            if (claims.incomplete.contains(part.id().name().owner().value())
                    || !(staying.contains(part) || isKept(part, backed.keySet()))) {
                continue;
            }
            world.check(found != null, "the backup lacks %s", part);
            world.check(
                    found.record().revision() >= record.revision(),
                    "the backup has revision %d of the record of %s, and not %d",
                    found.record().revision(),
                    part,
                    record.revision());
            Position end = seen.get(part).end;
            // A stream that wasn't open yet finds the loss of its end only during the run.
            StoredLoss loss = found.record().loss(0);
            boolean isLost = loss != null
                    && !loss.through().isBefore(end)
                    && !loss.from().isAfter(found.segments().through());
            world.check(
                    !found.segments().through().isBefore(end)
                            || isLost
                            || record.erasure().covers(end)
                            || record.settings().containsKey(Setting.ARCHIVE_MAX_AGE),
                    "the backup of %s ends at %s, before %s",
                    part,
                    found.segments().through(),
                    end);
            checkBlanks(part, record);
        }
    }

    /** True if a restore has a part, whatever has become of it on the server. Members go with their stream. */
    private static boolean isKept(Part part, Set<Part> backed) {
        return backed.contains(new Part(part.id(), BackupSource.WHOLE));
    }

    /** A stream or journal of an earlier run is marked as deleted once the server lacks it. */
    private void checkIsWanted(Part part, List<Part> staying, Claims claims) {
        StreamId id = part.id();
        StreamName owner = id.name().owner();
        boolean isOld = part.member() == BackupSource.WHOLE
                && objectsBefore.stream()
                        .anyMatch(name -> name.startsWith(StreamObjects.of(id).folder()));
        boolean isThere = Stream.concat(seen.keySet().stream(), look().keySet().stream())
                .anyMatch(other -> other.id().equals(id));
        boolean mayWait = id.name().isJournal()
                && (claims.incomplete.contains(owner.value())
                        || staying.stream().noneMatch(other -> other.id().name().equals(owner)));
        world.check(!isOld || isThere || mayWait, "the backup keeps the deleted %s", id);
    }

    private ObjectStore folderOf(int member) {
        return member == BackupSource.WHOLE ? store : new MemberStore(store, member);
    }

    private Map<Part, Restore.BackedUpStream> backed() throws IOException {
        Map<Part, Restore.BackedUpStream> all = new LinkedHashMap<>();
        for (int member = BackupSource.WHOLE; member < site.plan.shards(); member++) {
            for (Restore.BackedUpStream stream : streamsIn(folderOf(member))) {
                all.put(new Part(stream.record().id(), member), stream);
            }
        }
        // A restore finds members by their ids. Those of a deleted stream stay, and seem newer if the clock went back.
        for (Part part : seen.keySet()) {
            if (part.member() != BackupSource.WHOLE && !all.containsKey(part)) {
                ObjectStore folder = folderOf(part.member());
                TierListing own =
                        new TierListing(folder.list(StreamObjects.of(part.id()).folder()), false);
                new Restore(folder, restored -> {})
                        .streams(own, UnaryOperator.identity(), record -> Long.MAX_VALUE)
                        .forEach(stream -> all.put(part, stream));
            }
        }
        return all;
    }

    private static List<Restore.BackedUpStream> streamsIn(ObjectStore folder) throws IOException {
        return new Restore(folder, restored -> {})
                .streams(TierListing.of(folder), UnaryOperator.identity(), record -> Long.MAX_VALUE);
    }

    /** No segment of this run has a payload that was erased before. */
    private void checkBlanks(Part part, StreamRecord record) throws IOException {
        if (record.erasure().isEmpty()) {
            return;
        }
        ObjectStore folder = folderOf(part.member());
        String prefix = folder instanceof MemberStore member ? member.folder() : "";
        for (ObjectStore.Stored object : folder.list(StreamObjects.of(part.id()).folder())) {
            if (StreamObjects.Range.of(object.name()) != null && !objectsBefore.contains(prefix + object.name())) {
                Segment.open(folder, object).each(0, excerpts -> checkBlanks(excerpts, record));
            }
        }
    }

    private void checkBlanks(byte[] excerpts, StreamRecord record) {
        Excerpt excerpt = new Excerpt();
        for (int at = 0; at < excerpts.length; ) {
            at = excerpt.load(excerpts, at);
            excerpt.eachPart(one -> {
                if (one.hasEvents() && record.erasure().covers(one.key())) {
                    world.count("erased events in backups");
                    world.check(
                            !new String(one.payload(), StandardCharsets.UTF_8).contains("<<"),
                            "the backup of %s gets the erased event %s",
                            record.id(),
                            one.key());
                }
            });
        }
    }
}
