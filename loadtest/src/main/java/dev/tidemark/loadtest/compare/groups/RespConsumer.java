package dev.tidemark.loadtest.compare.groups;

import dev.tidemark.loadtest.Redis;
import java.io.IOException;
import java.net.SocketAddress;
import java.util.ArrayList;
import java.util.List;

/** A consumer that sends XREADGROUP and then XACK, to Redis or to Tidemark's port. */
public final class RespConsumer implements Consumer {
    private final Redis redis;
    private final byte[] read;
    private final List<String> ack;

    private RespConsumer(Redis redis, byte[] read, List<String> ack) {
        this.redis = redis;
        this.read = read;
        this.ack = ack;
    }

    /** Makes a group at the earliest entry of a key. */
    static Group create(SocketAddress server, String key, String group, int batch) throws IOException {
        return create(server, key, group, List.of("COUNT", "" + batch));
    }

    /** The same, with consumers that wait up to a quarter of a second for entries. */
    public static Group waiting(SocketAddress server, String key, String group, int batch) throws IOException {
        return create(server, key, group, List.of("COUNT", "" + batch, "BLOCK", "250"));
    }

    private static Group create(SocketAddress server, String key, String group, List<String> options)
            throws IOException {
        try (Redis redis = new Redis(server)) {
            Object unused = redis.call("XGROUP", "CREATE", key, group, "0", "MKSTREAM");
        }
        return name -> {
            List<String> read = new ArrayList<>(List.of("XREADGROUP", "GROUP", group, name));
            read.addAll(options);
            read.addAll(List.of("STREAMS", key, ">"));
            return new RespConsumer(
                    new Redis(server), Redis.command(read.toArray(String[]::new)), List.of("XACK", key, group));
        };
    }

    @Override
    public int next() throws IOException {
        List<?> keys = (List<?>) redis.send(read, 1);
        List<?> entries = keys.isEmpty() ? List.of() : (List<?>) ((List<?>) keys.get(0)).get(1);
        List<String> words = new ArrayList<>(ack);
        entries.forEach(entry -> words.add(String.valueOf(((List<?>) entry).get(0))));
        if (!entries.isEmpty() && !redis.call(words.toArray(String[]::new)).equals((long) entries.size())) {
            throw new IOException("XACK hasn't counted all " + entries.size() + " entries");
        }
        return entries.size();
    }

    @Override
    public void finish() throws IOException {
        redis.close();
    }
}
