package dev.tidemark.livelog;

import dev.tidemark.event.id.Position;
import io.vertx.core.Future;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A connection to the Redis of other programs. Belongs to the event loop on which it was made. Futures fail with a
 * {@link LiveLogException} whose text tells an operator what to do.
 *
 * <p>Redis tells once of the next change of each key that was read here. Another read asks for the next such message. Of keys with a
 * beginning that was named at the start it tells each time, read or not.
 */
public interface SourceLink {
    /** Gets what Redis tells by itself. On the connection's event loop. */
    interface Listener {
        /** The key changed after it was read, or went away. */
        void changed(String key);

        /** All keys may have changed, because a database was flushed. */
        void allChanged();

        /** The connection is gone, for whatever reason but {@link SourceLink#close}. */
        void closed(String why);
    }

    /** Makes connections to one Redis. */
    interface Connector {
        /**
         * Connects on the current event loop.
         *
         * @param prefixes if there are any, changes are told of all keys that begin so, read or not
         */
        Future<SourceLink> connect(Listener listener, List<String> prefixes);
    }

    /** The reason why Redis doesn't tell of changes; empty if it does. */
    String untracked();

    /** A sentence for each setting with which Redis may lose entries before they are read, as far as it tells its settings. */
    default List<String> warnings() {
        return List.of();
    }

    /** Reads the entries from an id on. Fails with {@link LiveLogException.Kind#WRONG_KEY} if the key isn't a stream. */
    Future<SourceKey.Page> entries(String key, Position from, int count);

    /**
     * Reads everything that tells where a key stands, in one step. Fails with {@link LiveLogException.Kind#WRONG_KEY} if the key isn't a
     * stream.
     *
     * @param anchor id of the entry to begin with; null for the first one
     * @return null if there is no such key
     */
    Future<@Nullable SourceKey> look(String key, @Nullable Position anchor, int count);

    /** Like {@link #look}, but cheaper: without the older entry and the consumer groups. */
    Future<@Nullable SourceKey> glance(String key, Position anchor, int count);

    /** Reads what each consumer group of a key has left to do. Fails if there is no stream with this key. */
    Future<SourceGroups> groups(String key);

    /** Sets the consumer group's position, and trims as far as that is allowed. */
    Future<SourceTrim.Outcome> trim(String key, SourceTrim trim);

    /** Removes a consumer group; does nothing if there is none. */
    Future<Void> removeGroup(String key, String group);

    /**
     * Finds the next some keys of streams.
     *
     * @param pattern as {@code SCAN … MATCH} takes it
     * @param cursor {@code 0} at the beginning
     */
    Future<Found> scan(String pattern, String cursor);

    /** True if there is a stream with this key. */
    Future<Boolean> isStream(String key);

    void close();

    /**
     * Some keys.
     *
     * @param cursor for the next call; {@code 0} at the end
     */
    record Found(List<String> keys, String cursor) {
        public Found {
            keys = List.copyOf(keys);
        }
    }
}
