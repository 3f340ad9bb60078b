package dev.tidemark.livelog;

import dev.tidemark.event.id.Position;
import io.vertx.core.Future;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A connection to the Redis of other programs. Belongs to the event loop on which it was made. Futures fail with a {@link LiveLogException} whose message names
 * the remedy for an operator.
 *
 * <p>After a key was read over this connection, Redis reports its next change, once. Each further read renews that request. For keys with one of the prefixes
 * named at the connect, Redis reports every change, whether they were read or not.
 */
public interface SourceLink {
    /** Receives Redis's notifications, on the connection's event loop. */
    interface Listener {
        /** The key has changed or was removed since it was read. */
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
         * @param prefixes Redis reports the changes of all keys with these prefixes, whether they were read or not; may be empty
         */
        Future<SourceLink> connect(Listener listener, List<String> prefixes);
    }

    /** The reason why Redis doesn't report changes; empty if it does. */
    String untracked();

    /** A warning for each setting with which Redis may lose entries before they are read, as far as Redis reveals its settings. */
    default List<String> warnings() {
        return List.of();
    }

    /** Reads the entries from an id on. Fails with {@link LiveLogException.Kind#WRONG_KEY} if the key isn't a stream. */
    Future<SourceKey.Page> entries(String key, Position from, int count);

    /**
     * Reads the whole state of a key atomically. Fails with {@link LiveLogException.Kind#WRONG_KEY} if the key isn't a stream.
     *
     * @param anchor id of the entry to begin with; null for the first one
     * @return null if there is no such key
     */
    Future<@Nullable SourceKey> readFull(String key, @Nullable Position anchor, int count);

    /** Like {@link #readFull}, but cheaper: without the older entry and the consumer groups. */
    Future<@Nullable SourceKey> readBrief(String key, Position anchor, int count);

    /** Reads what each consumer group of a key has left to do. Fails if there is no stream with this key. */
    Future<SourceGroups> groups(String key);

    /** Sets the consumer group's position, and trims as far as that is allowed. */
    Future<SourceTrim.Outcome> trim(String key, SourceTrim trim);

    /** Removes a consumer group; does nothing if there is none. */
    Future<Void> removeGroup(String key, String group);

    /**
     * Scans for the next keys that hold streams.
     *
     * @param pattern as {@code SCAN … MATCH} takes it
     * @param cursor {@code 0} at the beginning
     */
    Future<ScanPage> scan(String pattern, String cursor);

    /** True if there is a stream with this key. */
    Future<Boolean> isStream(String key);

    void close();

    /**
     * One page of a scan.
     *
     * @param cursor for the next call; {@code 0} at the end
     */
    record ScanPage(List<String> keys, String cursor) {
        public ScanPage {
            keys = List.copyOf(keys);
        }
    }
}
