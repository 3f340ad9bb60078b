package dev.tidemark.cluster;

import dev.tidemark.event.settings.Setting;
import dev.tidemark.event.settings.StreamSettings;
import dev.tidemark.event.settings.Units;
import io.vertx.core.json.JsonObject;
import java.util.Collection;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The part of {@code streams.defaults} that removes events for good. A shard's owner applies its own values, so a single
 * node with lower ones would prune each shard that passes through it. Pure.
 *
 * @param revision {@code cluster.defaults_revision}, which the operator raises to lower the limits
 */
public record DefaultLimits(int revision, long archiveMaxAgeMs, long archiveMaxBytes) {
    private static final List<Setting> SETTINGS = List.of(Setting.ARCHIVE_MAX_AGE, Setting.ARCHIVE_MAX_BYTES);

    public static DefaultLimits of(int revision, StreamSettings defaults) {
        return new DefaultLimits(revision, (Long) defaults.value(Setting.ARCHIVE_MAX_AGE), (Long)
                defaults.value(Setting.ARCHIVE_MAX_BYTES));
    }

    /** The cluster's limits: the highest that any node has had under the newest revision. Null if none are recorded. */
    static @Nullable DefaultLimits inForce(Collection<DefaultLimits> recorded) {
        return recorded.stream().reduce(DefaultLimits::joinedWith).orElse(null);
    }

    /** The limits in force once a node with the others has joined. */
    DefaultLimits joinedWith(DefaultLimits other) {
        if (revision != other.revision) {
            return revision > other.revision ? this : other;
        }
        return new DefaultLimits(
                revision,
                Math.max(archiveMaxAgeMs, other.archiveMaxAgeMs),
                Math.max(archiveMaxBytes, other.archiveMaxBytes));
    }

    /** Throws if a node would remove events that these limits keep, unless it has a later revision. */
    void admit(DefaultLimits node) {
        for (Setting limit : SETTINGS) {
            if (node.revision <= revision && node.value(limit) < value(limit)) {
                throw new IllegalStateException("streams.defaults." + limit.key() + ": this node has "
                        + limit.format(node.value(limit)) + ", but the cluster has " + limit.format(value(limit))
                        + ", so this node would remove events for good; use the cluster's value, or set"
                        + " cluster.defaults_revision to " + (revision + 1) + " to lower the limit on purpose");
            }
        }
    }

    private long value(Setting limit) {
        return limit == Setting.ARCHIVE_MAX_AGE ? archiveMaxAgeMs : archiveMaxBytes;
    }

    JsonObject toJson() {
        return JsonObject.of(
                "revision", revision, "archive_max_age_ms", archiveMaxAgeMs, "archive_max_bytes", archiveMaxBytes);
    }

    static DefaultLimits parse(JsonObject json) {
        return new DefaultLimits(
                json.getInteger("revision", 0),
                json.getLong("archive_max_age_ms", Units.NONE),
                json.getLong("archive_max_bytes", Units.NONE));
    }
}
