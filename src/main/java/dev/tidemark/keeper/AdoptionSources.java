package dev.tidemark.keeper;

import dev.tidemark.event.id.Position;
import dev.tidemark.event.settings.Adoption;
import dev.tidemark.stream.LiveStream;
import io.vertx.core.Future;
import java.util.List;
import java.util.Map;

/** The Redis servers that streams are adopted from. Any thread. */
public interface AdoptionSources {
    /** Names of the sources. */
    List<String> names();

    /** True if a stream has adopted this key. */
    boolean has(Adoption adoption);

    /** Starts to read a key's entries into its stream, or applies changed rules for trimming. */
    void adopted(LiveStream stream, Adoption adoption);

    /** An adopted stream's origin and progress, under the field names that users see. */
    Map<String, Object> status(LiveStream stream, Adoption adoption);

    /**
     * Returns {@link #status}, with the fields that need a request to Redis: the key's consumer groups, and whether
     * they hold up a trim.
     */
    Future<Map<String, Object>> statusWithGroups(LiveStream stream, Adoption adoption);

    /**
     * Stops reading the key, and removes our consumer group from it. The key itself stays. A failure's message says
     * what remains in Redis.
     */
    Future<Void> stopAdopting(LiveStream stream);

    /** Like {@link #stopAdopting}, for a stream that has expired. Rules may adopt its key again. */
    Future<Void> expired(LiveStream stream);

    /** The state of an adopted key in its Redis. */
    enum Key {
        THERE,
        GONE,
        UNKNOWN
    }

    /** The key of an adopted stream, as the last poll found it. */
    Key key(LiveStream stream);

    /** Polls the key now, and returns true if it is still missing. The future completes on the caller's context. */
    Future<Boolean> isStillGone(LiveStream stream);

    /**
     * Allows the trim of an entry that is too large for the archive. Fails with NOT_FOUND if no such entry holds up the
     * trim.
     */
    Future<Void> release(LiveStream stream, Adoption adoption, Position entry);
}
