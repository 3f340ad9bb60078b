package dev.tidemark.catalog;

import dev.tidemark.event.Erasure;
import dev.tidemark.event.id.Generation;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.event.settings.Adoption;
import dev.tidemark.event.settings.Membership;
import dev.tidemark.event.settings.Setting;
import dev.tidemark.event.settings.StreamSettings;
import java.util.Collections;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * All that is stored about a stream besides its events. {@link RecordText} writes and reads it.
 *
 * <p>A new attribute is a component here, and a field in {@link Builder} and in {@link RecordText}. The previous release drops an unknown
 * attribute when it writes the record. If that does harm, the attribute needs a new {@link dev.tidemark.event.StoredFormat}.
 *
 * @param id name and generation
 * @param settings settings that were chosen for this stream; the others follow the configuration's defaults. {@code stripes} and {@code roll} are always there
 * @param createdMs Unix milliseconds
 * @param deleted true for a tombstone: the rest of the stream is still to be removed
 * @param adoption where an adopted stream comes from; null for a managed one, and for the past of an adopted one
 * @param revision number of changes since the creation, which identifies the newer one of two copies
 * @param keyEnds the ends of an adopted stream that its events don't show; null if there are none
 * @param membership its role in a spread stream; null for other streams
 * @param life null until the stream gets a lifetime, or is about to be finished
 * @param afterLoss the mark of the last loss that the shard had suspected before this stream's creation; 0 if there was none. That loss doesn't affect this
 *     stream. Timestamps couldn't show that, because clocks and ids may be ahead
 * @param eventsFormat a stored number that only {@link #mayEnd}, {@link #isSequenced} and {@link #withPieces} interpret; usually 0
 * @param losses the newest one of each stripe that has had any, in the order of the stripes
 * @param replaces true if an earlier stream of this name is known to be deleted
 * @param collected the prefix of a collection that has ended, and so lacks the setting {@code collect}; otherwise null
 */
public record StreamRecord(
        StreamId id,
        Map<Setting, ?> settings,
        long createdMs,
        boolean deleted,
        @Nullable Adoption adoption,
        long revision,
        @Nullable KeyEnds keyEnds,
        @Nullable Membership membership,
        @Nullable Life life,
        long afterLoss,
        int eventsFormat,
        List<StoredLoss> losses,
        Erasure erasure,
        boolean replaces,
        @Nullable String collected) {
    /** Most individually erased events that a young stream may have, because each of its folds repeats the record. */
    private static final int YOUNG_SINGLES_MAX = 64;

    // Values of eventsFormat. Each includes the meaning of the lower ones, and stored records also have values between
    // and above them.
    private static final int MAY_END = 5;
    private static final int PIECES = 8;
    private static final int SEQUENCED = 9;

    /** A stream with one of these settings counts as one that {@link #mayEnd}. Its finish may be stored without a {@link Life}. */
    private static final Set<Setting> ENDING = EnumSet.of(
            Setting.FINISH_AFTER_IDLE,
            Setting.EXPIRE_AFTER,
            Setting.EXPIRE_FROM,
            Setting.EXPIRE_AT,
            Setting.CONTENT_TYPE,
            Setting.COLLECT,
            Setting.EVENT_MAX_AGE);

    public StreamRecord {
        settings = Map.copyOf(settings);
        losses = List.copyOf(losses);
    }

    /**
     * The ends of an adopted stream. They are in the record because a tier and a backup copy the whole record, but the archive only up to its last event.
     *
     * @param began the ordinal before the stream's first entry
     * @param lostThrough end of the newest loss that no entry followed; {@link Position#ZERO} for none
     */
    public record KeyEnds(long began, Position lostThrough) {}

    /**
     * The times of a stream's lifetime that its events don't show, in Unix milliseconds.
     *
     * @param fromMs {@code expire_after} begins no earlier: the last change of a lifetime, or a time after the last import or read
     * @param keyGoneMs time since which the key of an adopted stream is known to be gone; 0 if it isn't
     * @param idleFromMs the same as {@code fromMs} without reads, for {@code finish_after_idle}; 0 if there is no difference
     */
    public record Life(long fromMs, long keyGoneMs, long idleFromMs) {
        /** Stands for the time of creation, so that many streams have the same attributes. */
        private static final long CREATION = 1;

        public Life(long fromMs, long keyGoneMs) {
            this(fromMs, keyGoneMs, 0);
        }
    }

    /** The record of a stream without a {@link Life}. */
    public StreamRecord(
            StreamId id,
            Map<Setting, ?> settings,
            long createdMs,
            boolean deleted,
            @Nullable Adoption adoption,
            long revision,
            @Nullable KeyEnds keyEnds,
            @Nullable Membership membership) {
        this(
                id,
                settings,
                createdMs,
                deleted,
                adoption,
                revision,
                keyEnds,
                membership,
                null,
                0,
                0,
                List.of(),
                Erasure.NONE,
                false,
                null);
    }

    /** A record that was never changed. */
    public StreamRecord(
            StreamId id, Map<Setting, ?> settings, long createdMs, boolean deleted, @Nullable Adoption adoption) {
        this(id, settings, createdMs, deleted, adoption, 0, null, null);
    }

    /** The record of a managed stream. */
    public StreamRecord(StreamId id, Map<Setting, ?> settings, long createdMs, boolean deleted) {
        this(id, settings, createdMs, deleted, null);
    }

    /** The next revision, with other chosen settings. The lifetimes restart if one of them changes. */
    StreamRecord with(Map<Setting, ?> chosen, @Nullable Adoption from, long nowMs) {
        boolean anew = Stream.of(Setting.values())
                .anyMatch(
                        setting -> setting.isLifetime() && !Objects.equals(chosen.get(setting), settings.get(setting)));
        return revised(next -> {
            next.settings = chosen;
            next.adoption = from;
            next.life = anew ? lifeAfter(nowMs, 0, keyGoneMs()) : life;
        });
    }

    /** The next revision, with other chosen settings, none of them a lifetime. */
    public StreamRecord withSettings(Map<Setting, ?> chosen) {
        return revised(next -> next.settings = chosen);
    }

    /** The next revision, with another life; this one if it is the same. */
    public StreamRecord with(Life other) {
        return other.equals(life) ? this : revised(next -> next.life = other);
    }

    /** The next revision, whose events may have a {@code Stream-Seq}; this one if they may already. */
    public StreamRecord withSequence() {
        return withEventsFormat(SEQUENCED);
    }

    /** The next revision of the shared queue's record, whose entries may be pieces; this one if they may already. */
    public StreamRecord withPieces() {
        return withEventsFormat(PIECES);
    }

    private StreamRecord withEventsFormat(int format) {
        return format <= eventsFormat ? this : revised(next -> next.eventsFormat = format);
    }

    /** The next revision, with another loss of one stripe; this one if it has that loss. */
    public StreamRecord with(StoredLoss loss) {
        Stream<StoredLoss> others = losses.stream().filter(other -> other.stripe() != loss.stripe());
        List<StoredLoss> all = Stream.concat(others, Stream.of(loss))
                .sorted(Comparator.comparingInt(StoredLoss::stripe))
                .toList();
        return losses.contains(loss) ? this : revised(next -> next.losses = all);
    }

    /** The next revision, with other erasures; this one if they are the same. */
    public StreamRecord with(Erasure other) {
        return other.equals(erasure) ? this : revised(next -> next.erasure = other);
    }

    /** The same revision, for a new stream whose name a deleted one had. */
    StreamRecord replacing() {
        return new Builder(this).build(same -> same.replaces = true);
    }

    /** The prefix of the streams whose copies this one has; null unless it is a collection, or has been one. */
    public @Nullable String sourcePrefix() {
        return settings.get(Setting.COLLECT) instanceof String prefix ? prefix : collected;
    }

    /** The same revision, which remembers the sources of an earlier record of this stream if it collects no more. */
    public StreamRecord withSourcesOf(StreamRecord earlier) {
        String prefix = settings.get(Setting.COLLECT) instanceof String ? null : earlier.sourcePrefix();
        return new Builder(this).build(same -> same.collected = prefix);
    }

    /** The last position that an event of an earlier stream of this name may have; {@link Position#ZERO} if none is known. */
    public Position replacedThrough() {
        return replaces ? Position.before(createdMs + 1) : Position.ZERO;
    }

    /** The same revision without its losses. */
    public StreamRecord withoutLosses() {
        return new Builder(this).build(same -> same.losses = List.of());
    }

    /** A time shortly after this member was created to replace a lost one; 0 for any other stream. */
    public long madeAnewMs() {
        return membership == null ? 0 : membership.lostBelowMs();
    }

    /** The newest loss of a stripe; null if it has had none. */
    public @Nullable StoredLoss loss(int stripe) {
        return losses.stream().filter(loss -> loss.stripe() == stripe).findAny().orElse(null);
    }

    /** The time before which {@code expire_after} doesn't begin, Unix milliseconds. */
    public long lifeFromMs() {
        return life == null ? createdMs : Math.max(createdMs, life.fromMs);
    }

    /** The time before which {@code finish_after_idle} doesn't begin, Unix milliseconds. */
    public long idleFromMs() {
        return life == null || life.idleFromMs == 0 ? lifeFromMs() : Math.max(createdMs, life.idleFromMs);
    }

    /** The life after a write and a read at these times, 0 for none. No time goes back. */
    public Life lifeAfter(long writeMs, long readMs, long keyGoneMs) {
        return lifeOf(Math.max(Math.max(writeMs, readMs), lifeFromMs()), Math.max(writeMs, idleFromMs()), keyGoneMs);
    }

    /** The next revision, which doesn't expire at once: {@code expire_after} begins anew, and a past {@code expire_at} is removed. */
    public StreamRecord withNewLife(long nowMs) {
        boolean isOver = settings.get(Setting.EXPIRE_AT) instanceof Long atMs && atMs <= nowMs;
        if (!isOver && !(settings.get(Setting.EXPIRE_AFTER) instanceof Long)) {
            return this;
        }
        Map<Setting, Object> kept = new EnumMap<>(Setting.class);
        kept.putAll(settings);
        if (isOver) {
            kept.remove(Setting.EXPIRE_AT);
        }
        return revised(next -> {
            next.settings = kept;
            next.life = lifeAfter(nowMs, 0, keyGoneMs());
        });
    }

    /** The life without any write or read after a time. */
    public Life lifeUntil(long ms) {
        long lastMs = Math.max(ms, createdMs);
        return lifeOf(Math.min(lastMs, lifeFromMs()), Math.min(lastMs, idleFromMs()), keyGoneMs());
    }

    private Life lifeOf(long fromMs, long idleMs, long keyGoneMs) {
        return new Life(fromMs, keyGoneMs, idleMs == fromMs ? 0 : idleMs == createdMs ? Life.CREATION : idleMs);
    }

    /** See {@link Life}. */
    public long keyGoneMs() {
        return life == null ? 0 : life.keyGoneMs;
    }

    /** The next revision, with other ends; this one if they are the same. The end of a loss never goes back. */
    public StreamRecord withKeyEnds(long began, Position lostThrough) {
        KeyEnds ends = new KeyEnds(began, Position.max(lostThrough, lostThrough()));
        return ends.equals(keyEnds) ? this : revised(next -> next.keyEnds = ends);
    }

    /** The next revision of a spread stream's head, in another state; this one if it has that state. */
    public StreamRecord in(Membership.State state) {
        Membership head = new Membership(0, state);
        return head.equals(membership) ? this : revised(next -> next.membership = head);
    }

    /** The record of an adopted stream's history under another name. Nothing is adopted there any more. */
    StreamRecord past(StreamName name, long nowMs) {
        return new Builder(this).build(past -> {
            past.id = new StreamId(name, id.generation());
            past.deleted = false;
            past.adoption = null;
            past.revision = 0;
            past.membership = null;
            past.life = settings.containsKey(Setting.EXPIRE_AFTER) ? new Life(nowMs, 0) : null;
        });
    }

    /** The record of the new, empty stream that takes an adopted stream's name. */
    StreamRecord renewed(Generation next, long nowMs, long lastLoss) {
        return ofNew(new StreamId(id.name(), next), settings, nowMs, adoption, null, lastLoss);
    }

    /** The record of a stream that is being created. */
    static StreamRecord ofNew(
            StreamId id,
            Map<Setting, ?> settings,
            long createdMs,
            @Nullable Adoption adoption,
            @Nullable Membership membership,
            long lastLoss) {
        return new Builder(id, settings, createdMs).build(first -> {
            first.adoption = adoption;
            first.membership = membership;
            first.afterLoss = lastLoss;
        });
    }

    /** The record that replaces this one when the stream is deleted. */
    public StreamRecord tombstone() {
        return new Builder(id, settings, createdMs).build(tombstone -> tombstone.deleted = true);
    }

    private StreamRecord revised(Consumer<Builder> change) {
        StreamRecord next = new Builder(this)
                .build(change.andThen(changed -> changed.revision++))
                .withSourcesOf(this);
        // A removed setting must not hide a finish. Members have no finish.
        return mayEnd() && !next.mayEnd() && membership == null
                ? new Builder(next).build(same -> same.life = lifeAfter(0, 0, 0))
                : next;
    }

    /** The settings that hold for as long as the stream exists. */
    public StreamSettings fixed() {
        Map<Setting, Object> fixed = new EnumMap<>(Setting.class);
        fixed.putAll(settings);
        fixed.keySet().removeIf(setting -> !setting.fixedAtCreation());
        return StreamSettings.DEFAULT.with(fixed);
    }

    /** True for a collection, also an ended one, and its checkpoints. They are never young, so that each owner knows them from its start. Also true for a large record. */
    public boolean staysDirect() {
        return sourcePrefix() != null
                || id.name().isOfCheckpoints()
                || !erasure.copies().isEmpty()
                || erasure.singles().size() + erasure.aged().singles().size() > YOUNG_SINGLES_MAX;
    }

    /** True for a member other than the head. Each attempt to create one has the same id, that of its head. */
    public boolean followsAHead() {
        return membership != null && !membership.isHead();
    }

    public int stripes() {
        return fixed().stripes();
    }

    /** End of the newest loss that no entry of an adopted stream followed; {@link Position#ZERO} for none. */
    public Position lostThrough() {
        return keyEnds == null ? Position.ZERO : keyEnds.lostThrough;
    }

    /** False if the stream has neither a finish nor a lifetime. An opening then needn't read the archive's newest event. */
    public boolean mayEnd() {
        return life != null
                || eventsFormat >= MAY_END
                || erasure.needsRecord()
                || id.name().isOfCheckpoints()
                || !Collections.disjoint(settings.keySet(), ENDING);
    }

    /** True if the events may have a {@code Stream-Seq}. */
    public boolean isSequenced() {
        return eventsFormat >= SEQUENCED;
    }

    /** The components of a record while it is made. */
    private static final class Builder {
        StreamId id;
        Map<Setting, ?> settings;
        final long createdMs;
        boolean deleted;

        @Nullable
        Adoption adoption;

        long revision;

        @Nullable
        KeyEnds keyEnds;

        @Nullable
        Membership membership;

        @Nullable
        Life life;

        long afterLoss;
        int eventsFormat;
        List<StoredLoss> losses = List.of();
        Erasure erasure = Erasure.NONE;
        boolean replaces;

        @Nullable
        String collected;

        /** Begins with a managed stream that was never changed. */
        Builder(StreamId id, Map<Setting, ?> settings, long createdMs) {
            this.id = id;
            this.settings = settings;
            this.createdMs = createdMs;
        }

        /** Begins with a copy. */
        Builder(StreamRecord from) {
            this(from.id, from.settings, from.createdMs);
            deleted = from.deleted;
            adoption = from.adoption;
            revision = from.revision;
            keyEnds = from.keyEnds;
            membership = from.membership;
            life = from.life;
            afterLoss = from.afterLoss;
            eventsFormat = from.eventsFormat;
            losses = from.losses;
            erasure = from.erasure;
            replaces = from.replaces;
            collected = from.collected;
        }

        StreamRecord build(Consumer<Builder> change) {
            change.accept(this);
            return new StreamRecord(
                    id,
                    settings,
                    createdMs,
                    deleted,
                    adoption,
                    revision,
                    keyEnds,
                    membership,
                    life,
                    afterLoss,
                    eventsFormat,
                    losses,
                    erasure,
                    replaces,
                    collected);
        }
    }
}
