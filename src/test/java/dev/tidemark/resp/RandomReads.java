package dev.tidemark.resp;

import java.util.ArrayList;
import java.util.List;
import java.util.Random;

/** Random reads of a stream, as Redis clients send them. */
final class RandomReads {
    private RandomReads() {}

    /** A request that may be wrong, for a key or for an absent one. */
    static String[] command(Random random, String stream, List<String> ids) {
        String key = random.nextInt(15) == 0 ? "absent" : stream;
        List<String> words = new ArrayList<>();
        int kind = random.nextInt(10);
        if (kind == 0) {
            words.addAll(List.of(pick(random, "XLEN", "TYPE", "EXISTS", "TTL", "PING", "ECHO", "xlen"), key));
        } else if (kind < 7) {
            words.addAll(List.of(pick(random, "XRANGE", "XREVRANGE", "xRange"), key, id(random, ids), id(random, ids)));
            if (random.nextInt(3) > 0) {
                words.addAll(List.of("COUNT", count(random)));
            }
        } else {
            words.add("XREAD");
            if (random.nextInt(3) > 0) {
                words.addAll(List.of("COUNT", count(random)));
            }
            words.addAll(List.of("STREAMS", key, stream, id(random, ids), id(random, ids)));
            // The Redis of the comparison may be too old for + here.
            words.replaceAll(word -> word.equals("+") ? "-" : word);
        }
        if (random.nextInt(30) == 0) {
            words.remove(1 + random.nextInt(words.size() - 1));
        }
        if (random.nextInt(30) == 0) {
            words.add(1 + random.nextInt(words.size()), pick(random, "COUNT", "x", "", "STREAMS", "NOACK", "GROUP"));
        }
        return words.toArray(String[]::new);
    }

    private static String count(Random random) {
        return pick(random, "1", "2", "10", "100", "1000", "0", "-1", "x", "01", "", "9223372036854775808");
    }

    private static String id(Random random, List<String> ids) {
        String id = pick(random, ids.toArray(String[]::new));
        String ms = id.substring(0, id.indexOf('-'));
        return switch (random.nextInt(12)) {
            case 0 -> "-";
            case 1 -> "+";
            case 2 -> ms;
            case 3 -> "(" + ms;
            case 4, 5 -> "(" + id;
            case 6 ->
                pick(random, "0", "0-0", "(0-0", "$", ">", "x", "", "5-", "(", "(+", "1-2-3", "18446744073709551615");
            default -> id;
        };
    }

    static String pick(Random random, String... words) {
        return words[random.nextInt(words.length)];
    }
}
