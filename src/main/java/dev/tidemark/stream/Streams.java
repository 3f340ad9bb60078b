package dev.tidemark.stream;

import dev.tidemark.event.NewEvent;
import dev.tidemark.event.id.Cursor;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.event.settings.Adoption;
import dev.tidemark.event.settings.Setting;
import dev.tidemark.event.settings.Units;
import io.vertx.core.Future;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The streams of this process, by name. Any thread. Futures complete on the caller's context and fail with a
 * {@link dev.tidemark.event.id.Problem}.
 */
public interface Streams extends StreamEdits {
    /** The stream of that name, or null. The stream may have expired, so requests call {@link #use} or {@link #lookUp} instead. */
    @Nullable
    LiveStream find(StreamName name);

    /** The error to return instead of "not found" while another node may own these streams, and may have created new ones; otherwise null. */
    @Nullable
    Problem ownershipRefusal();

    /**
     * Waits until a collection has the events that its sources have acknowledged by now. Never fails.
     *
     * @param waitMs longest wait. There is none if the lag is greater
     * @return null unless the stream is known to be a collection
     */
    @Nullable
    Future<Collected> collected(StreamName name, long waitMs);

    /** The names of the collections that copy a stream. */
    List<String> collectionsOf(LiveStream source);

    /** The failure of a request whose stream isn't here. */
    default Problem absent(StreamName name) {
        return Objects.requireNonNullElseGet(ownershipRefusal(), () -> Problem.noStream(name));
    }

    /**
     * Finds a stream for a request; null if there is none. A stream whose {@code expire_after} is over is deleted first. The future never fails, and is
     * complete at once unless such an expiry is due.
     */
    Future<@Nullable LiveStream> lookUp(StreamName name);

    /** The same as {@link #lookUp}, and keeps the stream awake and in memory for a while. */
    Future<@Nullable LiveStream> use(StreamName name);

    /**
     * Lists streams in the order of their names. The cost depends only on the number of streams returned.
     *
     * @param prefixes beginnings of their names
     * @param after names up to this one are left out; empty for none
     */
    List<LiveStream> list(List<String> prefixes, String after, int limit);

    /** Lists only the streams whose names a predicate accepts. Every name on the way has to be tested. */
    List<LiveStream> list(List<String> prefixes, String after, Predicate<String> wanted, int limit);

    /** The names of the streams that {@link #list} returns. Creates no object for an idle stream. */
    List<String> names(List<String> prefixes, String after, int limit);

    /** Number of streams whose names have one of the prefixes. Creates no object for an idle stream. */
    long count(List<String> prefixes);

    /**
     * Creates a stream that adopts a key which other programs write, or merges settings into an existing stream of the same key.
     *
     * @param adoption the key, and the rules for trimming
     */
    Future<Created> adopt(StreamName name, Adoption adoption, Map<Setting, ?> changes);

    /** The origin and the progress of an adopted stream, by the field names of the API; empty for other streams. */
    Map<String, Object> adopted(LiveStream stream);

    /** Like {@link #adopted}, but also has the fields that need a query to the source's Redis. */
    Future<Map<String, Object>> queryAdopted(LiveStream stream);

    /** The stream of that name. Creates one with default settings if there is none and {@code streams.auto_create} allows that. */
    Future<LiveStream> findOrCreate(StreamName name);

    /** The same as {@link #findOrCreate(StreamName)}. Only a stream that this call creates gets the lifetimes. */
    Future<LiveStream> findOrCreate(StreamName name, Map<Setting, ?> lifetimes);

    /**
     * Stores the facts that the record must have before an append: that the stream may have a finish, blanks or notices, or that an import renews its lifetime.
     *
     * @return null if nothing needs storing
     */
    @Nullable
    Future<Void> prepare(LiveStream stream, List<NewEvent> events);

    /** Lists the blanks that an import has just appended in the stream's record, like other erased events. */
    Future<Void> listBlanks(LiveStream stream, List<Position> blanks);

    /**
     * Creates a stream unless one has that name, and never changes one.
     *
     * @param byManager true to create the stream also without {@code streams.auto_create}
     */
    Future<Created> createIfAbsent(StreamName name, Map<Setting, ?> settings, boolean byManager);

    /** Records a read, if the stream's lifetime runs from its last use. */
    Future<Void> renew(LiveStream stream);

    /** Makes the stream {@link LiveStream#isSequenced}. Must be called before an append with a sequence. */
    Future<Void> beginSequence(LiveStream stream);

    /** Time until a stream expires unless an append comes; {@link Units#NONE} if it doesn't. Fails with not found if there is no such stream. */
    Future<Long> expiresInMs(StreamName name);

    /** Sets {@code expire_after}, counted from now. False if a condition doesn't hold. Fails with not found if there is no such stream. */
    Future<Boolean> expire(StreamName name, Expiry expiry);

    /**
     * Allows the trim of an adopted entry that is too large for the archive. Fails with not found if no such entry is held.
     *
     * @param entry its id
     */
    Future<Void> release(LiveStream stream, Position entry);

    /** Remembers the cursor of a reader that has all events of a stream that has just been deleted. */
    void keepEndOfDeleted(StreamName name, Cursor end);

    /** That cursor, for the last deleted stream of a name; null if it isn't known. */
    @Nullable
    Cursor endOfDeleted(StreamName name);

    /** The last position that a deleted stream of the same name may have had; {@link Position#ZERO} if none is known. */
    Position replacedThrough(LiveStream stream);

    /**
     * The result of {@link #put}.
     *
     * @param stream the stream with its present settings
     * @param created false if the stream existed already
     */
    record Created(LiveStream stream, boolean created) {}
}
