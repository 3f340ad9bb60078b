package dev.tidemark.resp;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.SplittableRandom;
import java.util.function.BiConsumer;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A seeded sequence of commands that write and consume, wrong ones included. Each step goes to Tidemark as a pipeline, and then to a Redis 7.0,
 * whose answers must be the same bytes. Redis gets each entry under the id that Tidemark gave it.
 *
 * <p>Left out or evened out are times, and the differences that docs/redis.md lists.
 */
final class RandomSequence {
    private static final int STEPS = 30;
    /** Entries are either fresh, or made twice as idle as this. */
    private static final long IDLE_MS = 3_000_000;

    private static final List<String> VALUES =
            List.of("a", "a", "b", "", "17", "\"\\", "x\r\ny", "\u00c3\u00a4", "\u00ff\u0000", "{\"n\":1}");
    private static final List<String> WRONG = List.of("x", "-1", "1-x", "(", "", "+", "99999999999999999999", "COUNT");
    private static final Pattern ID = Pattern.compile("\\$\\d+\r\n(\\d{13}-\\d+)\r\n");
    private static final Pattern PLACE = Pattern.compile("(?<=entries-read\r\n|lag\r\n)[^\r]+");

    private static final Pattern GROUP_PLACE = Pattern.compile(
            "last-delivered-id\r\n\\$\\d+\r\n(\\S+)\r\n\\S+\r\nentries-read\r\n\\S+\r\n\\S+\r\nlag\r\n(\\S+)");

    private final Random random;
    private final RespSocket ours;
    private final RespSocket theirs;
    private final List<String> keys;
    private final List<String> ids = new ArrayList<>();
    private final StringBuilder trace;

    /** False once a command has moved a group in a way that Redis's counts of entries don't follow. */
    private boolean redisCounts = true;

    private boolean hasDeleted;

    private int commands;

    /** Erases the event of a key and an id in Tidemark; null for a sequence without erasures. */
    private @Nullable BiConsumer<String, String> eraser;

    /** A busy machine has made the server's Redis late. Nobody knows the state after that, so the sequence must begin again. */
    static final class Disturbed extends IOException {
        private static final long serialVersionUID = 1L;

        Disturbed(String reply) {
            super(reply);
        }
    }

    /** @param attempt gives the same sequence other keys */
    RandomSequence(long seed, int attempt, RespSocket ours, RespSocket theirs) {
        random = new Random(new SplittableRandom(seed).nextLong());
        this.ours = ours;
        this.theirs = theirs;
        keys = List.of("random-" + seed + "-" + attempt, "other-" + seed + "-" + attempt);
        trace = new StringBuilder("seed " + seed);
    }

    /** Adds erasures, for which Redis gets {@code XDEL}, and more reads. */
    RandomSequence erasingWith(BiConsumer<String, String> erase) {
        eraser = erase;
        return this;
    }

    /** Gives the number of commands that were compared. */
    int run() throws IOException {
        String protocol = pick("2", "3");
        ours.ask("HELLO", protocol);
        theirs.ask("HELLO", protocol);
        step(List.of(words("XGROUP CREATE", keys.get(0), "g", pick("0", "$"), "MKSTREAM")));
        for (int i = 0; i < STEPS; i++) {
            step(one(12) ? transaction() : some(one(3) ? 4 : 1, this::command));
            if (eraser != null) {
                eraseAndRead(eraser);
            }
        }
        step(keys.stream().map(key -> words("XINFO STREAM", key, "FULL")).toList());
        step(List.of(words("DEL", keys.get(0), keys.get(1))));
        return commands;
    }

    private void eraseAndRead(BiConsumer<String, String> erase) throws IOException {
        String key = key();
        step(some(3, () -> add(key, false)));
        if (one(2)) {
            step(List.of(words("XREADGROUP GROUP g", consumer(), "COUNT", pick("1", "2", "10"), "STREAMS", key, ">")));
        }
        List<String> left = RespSocket.ids(theirs.ask("XRANGE", key, "-", "+"));
        int from = one(3) ? left.size() - 1 : random.nextInt(left.size());
        for (String id : left.subList(from, Math.min(left.size(), from + random.nextInt(one(5) ? 8 : 3)))) {
            erase.accept(key, id);
            theirs.ask("XDEL", key, id);
            trace.append("\nXDEL ").append(key).append(' ').append(id);
        }
        step(some(4, this::look));
    }

    private List<String> look() {
        return switch (random.nextInt(8)) {
            case 0 -> words("XRANGE", key(), bound("-"), bound("+"), "COUNT", count());
            case 1 -> words("XREVRANGE", key(), bound("+"), bound("-"), "COUNT", count());
            case 2 -> words("XREAD COUNT", count(), "STREAMS", key(), key(), id(), id());
            case 3 -> words("XREAD BLOCK 1 STREAMS", key(), one(2) ? id() : ids.get(Math.max(0, ids.size() - 2)));
            case 4 -> words("XREADGROUP GROUP g", consumer(), "COUNT", count(), "STREAMS", key(), one(2) ? "0" : id());
            case 5 -> claim();
            default -> view();
        };
    }

    // ---- comparing

    private void step(List<List<String>> pipeline) throws IOException {
        ours.send(pipeline.stream()
                .map(words -> RespSocket.request(words.toArray(String[]::new)))
                .collect(Collectors.joining()));
        List<String> replies = new ArrayList<>();
        for (List<String> words : pipeline) {
            replies.add(ours.reply());
            trace.append('\n').append(String.join(" ", words));
        }
        for (String reply : replies) {
            if (reply.contains("-TRYAGAIN") || reply.contains("may have been stored")) {
                throw new Disturbed(reply);
            }
        }
        commands += pipeline.size();
        boolean queued = pipeline.get(0).get(0).equals("MULTI");
        Matcher ofExec = ID.matcher(replies.get(replies.size() - 1));
        for (int i = 0; i < pipeline.size(); i++) {
            List<String> words = new ArrayList<>(pipeline.get(i));
            Matcher given = queued ? ofExec : ID.matcher(replies.get(i));
            if (words.get(0).equals("XADD") && words.contains("*") && given.find()) {
                words.set(words.indexOf("*"), given.group(1));
                ids.add(given.group(1));
            }
            compare(words, theirs.ask(words.toArray(String[]::new)), replies.get(i));
        }
    }

    private void compare(List<String> words, String expected, String actual) throws IOException {
        redisCounts &= !words.contains("LASTID") && !words.contains("ENTRIESREAD");
        hasDeleted |= words.get(0).equals("DEL");
        if (hasDeleted
                && actual.contains("-GAP ")
                && List.of("XREAD", "XRANGE", "EXEC").contains(words.get(0))) {
            // Redis lets a reader of a deleted stream pass into the next one unaware.
            return;
        }
        boolean hasPlaces = eraser != null && words.get(0).equals("XINFO");
        assertEquals(
                withoutTimes(
                        words, hasPlaces ? withWorkLeft(words, expected, true) : withKnownPlaces(expected, expected)),
                withoutTimes(words, hasPlaces ? withWorkLeft(words, actual, false) : withKnownPlaces(actual, expected)),
                () -> trace + "\nat " + words);
        if (words.get(0).equals("XREADGROUP") && !expected.startsWith("-")) {
            // Redis 7.0 adds a consumer only with its first entry.
            int first = words.indexOf("STREAMS") + 1;
            for (String key : words.subList(first, first + (words.size() - first) / 2)) {
                theirs.ask("XGROUP", "CREATECONSUMER", key, words.get(2), words.get(3));
            }
        }
    }

    /**
     * Describes each group's place by the entries that Redis has after it, because Tidemark's groups pass blanks. Redis's own counts are
     * unknown or wrong after {@code XDEL}, so its lag is replaced by the number of these entries.
     */
    private String withWorkLeft(List<String> words, String reply, boolean isOfRedis) throws IOException {
        Matcher place = GROUP_PLACE.matcher(reply);
        StringBuilder described = new StringBuilder();
        while (place.find()) {
            List<String> left = RespSocket.ids(theirs.ask("XRANGE", words.get(2), "(" + place.group(1), "+"));
            place.appendReplacement(
                    described, "before " + left + ", lag " + (isOfRedis ? ":" + left.size() : place.group(2)));
        }
        return place.appendTail(described).toString();
    }

    /** Leaves out {@code entries-read} and {@code lag} where Redis doesn't know them. */
    private String withKnownPlaces(String reply, String ofRedis) {
        Matcher known = PLACE.matcher(ofRedis);
        return PLACE.matcher(reply)
                .replaceAll(found -> known.find() && known.group().startsWith(":") && redisCounts
                        ? Matcher.quoteReplacement(found.group())
                        : "?");
    }

    /** Keeps of a time only whether it is long ago. */
    private static String withoutTimes(List<String> words, String reply) {
        if (words.get(0).equals("XPENDING")) {
            return ages(reply, ":(\\d+)(?=\r\n:)", 0);
        }
        if (!words.get(0).equals("XINFO")) {
            return reply;
        }
        String sizes = reply.replaceAll("(radix-tree-\\w+\r\n):\\d+", "$1?");
        return ages(ages(sizes, "(?<=idle\r\n):(\\d+)", 0), ":(\\d{13})(?=\r)", System.currentTimeMillis());
    }

    private static String ages(String reply, String pattern, long nowMs) {
        return Pattern.compile(pattern)
                .matcher(reply)
                .replaceAll(found -> Math.abs(Long.parseLong(found.group(1)) - nowMs) < IDLE_MS ? "fresh" : "idle");
    }

    // ---- commands

    private List<String> command() {
        int kind = random.nextInt(100);
        if (kind < 26) {
            return one(8) ? wrongAdd() : add(key(), true);
        }
        if (kind < 46) {
            return read();
        }
        List<String> words = kind < 56 ? ack() : kind < 72 ? claim() : kind < 82 ? change() : view();
        return one(12) ? damaged(words) : words;
    }

    private List<List<String>> transaction() {
        String key = key();
        List<List<String>> all = new ArrayList<>(List.of(words("MULTI"), words("XLEN", key)));
        all.addAll(some(4, () -> add(key, false)));
        all.addAll(some(3, () -> one(2) ? ack() : words("XRANGE", key, "-", "+")));
        all.add(words(one(6) ? "DISCARD" : "EXEC"));
        return all;
    }

    private List<String> add(String key, boolean mayFindNoStream) {
        List<String> words = words("XADD", key);
        maybe(mayFindNoStream ? 6 : Integer.MAX_VALUE, words, "NOMKSTREAM");
        maybe(
                4,
                words,
                pick("MAXLEN 1000", "MAXLEN ~ 1000 LIMIT 5", "minid = 0-1").split(" ", -1));
        words.add("*");
        some(3, () -> List.of(pick(VALUES), pick(VALUES))).forEach(words::addAll);
        return words;
    }

    private List<String> wrongAdd() {
        List<String> words = words(one(3) ? "XTRIM" : "XADD", key());
        String rest = pick(
                "* a b c",
                "0-0 a b",
                "x a b",
                "1-2-* a b",
                "MAXLEN -1 * a b",
                "MAXLEN x * a b",
                "MINID - * a b",
                "MAXLEN 999 MINID 0 * a b",
                "LIMIT 1 * a b",
                "MAXLEN 999 LIMIT 1 * a b",
                "MAXLEN ~ 999",
                "MINID 0",
                "MAXLEN ~ 999 LIMIT -1",
                "LIMIT 0",
                "NOMKSTREAM NOMKSTREAM *",
                "MAXLEN = 999");
        words.addAll(List.of(rest.split(" ", -1)));
        return words;
    }

    private List<String> read() {
        List<String> words = words("XREADGROUP GROUP", group(), consumer());
        maybe(2, words, "COUNT", one(20) ? "x" : count());
        maybe(6, words, "NOACK");
        maybe(60, words, "BLOCK", pick("1", "-1"));
        words.add("STREAMS");
        List<String> read = some(one(4) ? 2 : 1, this::key);
        words.addAll(read);
        read.forEach(key -> words.add(one(30) ? pick("$", "x", "-") : one(4) ? (one(2) ? "0" : id()) : ">"));
        maybe(60, words, ">");
        return words;
    }

    private List<String> ack() {
        List<String> words = words("XACK", key(), group());
        words.addAll(some(4, this::id));
        return words;
    }

    private List<String> claim() {
        boolean auto = one(2);
        List<String> words = words(auto ? "XAUTOCLAIM" : "XCLAIM", key(), group(), consumer(), idle());
        if (auto) {
            words.add(bound("-"));
            maybe(2, words, "COUNT", count());
        } else {
            words.addAll(some(4, this::id));
            maybe(3, words, "IDLE", Long.toString(2 * IDLE_MS));
            maybe(8, words, "TIME", Long.toString(System.currentTimeMillis() + (one(2) ? 2 : -2) * IDLE_MS));
            maybe(5, words, "RETRYCOUNT", count());
            maybe(4, words, "FORCE");
            maybe(12, words, "LASTID", id());
        }
        maybe(3, words, "JUSTID");
        return words;
    }

    private List<String> change() {
        List<String> words = switch (random.nextInt(12)) {
            case 0, 1, 2 -> words("XGROUP CREATE", key(), group(), one(2) ? pick("0", "$") : id());
            case 3, 4, 5 -> words("XGROUP SETID", key(), group(), one(2) ? pick("0", "$", "-") : id());
            case 6 -> words("XGROUP DESTROY", key(), group());
            case 7, 8 -> words("XGROUP CREATECONSUMER", key(), group(), consumer());
            case 9, 10 -> words("XGROUP DELCONSUMER", key(), group(), consumer());
            default -> words("DEL", one(4) ? key() : keys.get(1));
        };
        if (words.size() == 5) {
            maybe(words.contains("CREATE") ? 2 : 20, words, "MKSTREAM");
            maybe(20, words, "ENTRIESREAD", count());
        }
        return words;
    }

    private List<String> view() {
        return switch (random.nextInt(10)) {
            case 0, 1 -> words("XPENDING", key(), group());
            case 2, 3, 4 -> {
                List<String> words = words("XPENDING", key(), group());
                maybe(3, words, "IDLE", idle());
                words.addAll(List.of(bound("-"), bound("+"), count()));
                maybe(3, words, consumer());
                yield words;
            }
            case 5 -> words("XINFO GROUPS", key());
            case 6 -> words("XINFO CONSUMERS", key(), group());
            case 7 -> one(2) ? words("XINFO STREAM", key()) : words("XINFO STREAM", key(), "FULL", "COUNT", count());
            case 8 -> words(pick("XLEN", "EXISTS", "TYPE"), key());
            default -> words("XRANGE", key(), bound("-"), bound("+"));
        };
    }

    /** Drops, adds or replaces a word behind the names. */
    private List<String> damaged(List<String> words) {
        int at = Math.min(
                words.size(), words.get(0).equals("XGROUP") || words.get(0).endsWith("CLAIM") ? 4 : 3);
        at += random.nextInt(words.size() - at + 1);
        String wrong = pick(WRONG);
        if (at == words.size()) {
            words.add(wrong);
        } else if (one(2)) {
            words.remove(at);
        } else {
            // Tidemark has no consumer without a name.
            words.set(at, wrong.isEmpty() ? "?" : wrong);
        }
        return words;
    }

    // ---- words

    private String key() {
        return keys.get(one(12) ? 1 : 0);
    }

    private String group() {
        return one(8) ? "h" : "g";
    }

    private String consumer() {
        return pick("alice", "bob", "carol");
    }

    private String count() {
        return pick("1", "1", "2", "3", "10", "0", "-1");
    }

    private String idle() {
        return pick("0", "0", "-5", Long.toString(IDLE_MS));
    }

    private String id() {
        return ids.isEmpty() || one(12) ? pick("0-1", "5", "9999999999999-0") : pick(ids);
    }

    private String bound(String open) {
        return one(2) ? open : pick("", "", "(") + id();
    }

    private static List<String> words(String command, String... arguments) {
        List<String> words = new ArrayList<>(List.of(command.split(" ", -1)));
        words.addAll(List.of(arguments));
        return words;
    }

    private void maybe(int in, List<String> words, String... more) {
        if (one(in)) {
            words.addAll(List.of(more));
        }
    }

    private <T> List<T> some(int max, Supplier<T> each) {
        return Stream.generate(each).limit(1 + random.nextInt(max)).toList();
    }

    private boolean one(int in) {
        return random.nextInt(in) == 0;
    }

    private String pick(String... choices) {
        return pick(List.of(choices));
    }

    private String pick(List<String> choices) {
        return choices.get(random.nextInt(choices.size()));
    }
}
