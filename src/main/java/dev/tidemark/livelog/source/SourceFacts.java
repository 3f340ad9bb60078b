package dev.tidemark.livelog.source;

import dev.tidemark.livelog.redis.RedisLink;
import io.vertx.core.Future;
import io.vertx.redis.client.Command;
import io.vertx.redis.client.Request;
import java.util.ArrayList;
import java.util.List;

/** Finds settings with which the Redis of other programs may lose entries before they are read. The settings are never changed. */
final class SourceFacts {
    private SourceFacts() {}

    /** A warning for each setting that may lose entries, from {@code INFO}. */
    static Future<List<String>> warnings(RedisLink link) {
        return link.send(Request.cmd(Command.INFO)).map(info -> warnings(String.valueOf(info)));
    }

    private static List<String> warnings(String info) {
        List<String> lines = List.of(info.split("\\R", -1));
        List<String> warnings = new ArrayList<>();
        if (lines.contains("aof_enabled:0")) {
            warnings.add("Redis has no append-only file, so its restart may take entries that producers have added");
        }
        for (String line : lines) {
            if (line.startsWith("maxmemory_policy:") && !line.endsWith(":noeviction")) {
                warnings.add("maxmemory-policy is " + line.substring(line.indexOf(':') + 1)
                        + ", so Redis may delete whole streams when it is full");
            }
        }
        if (lines.contains("role:slave")) {
            warnings.add("Redis is a replica, so nothing can be trimmed there");
        }
        return warnings;
    }
}
