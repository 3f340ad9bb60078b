package dev.tidemark.loadtest.compare.streams;

import dev.tidemark.loadtest.Events;
import dev.tidemark.loadtest.driver.Answers;
import dev.tidemark.loadtest.driver.ClosedLoop;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Locale;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;

/**
 * Addresses prepared requests to the streams in turn, by writing numbers into their names. Each stream gets the requests in their order.
 * All connections of a closed loop share it. One thread.
 */
public final class StreamRequests {
    public static final String PREFIX = "busy-";

    private static final int DIGITS = 5;

    private final List<Template> templates;
    private final int streams;
    private final boolean across;
    private long sent;

    /** A request, with the places at which the names of the stream and of the inbox end. */
    private static final class Template {
        private final byte[] bytes;
        private final int[] names;
        private final int[] inboxes;

        Template(byte[] bytes) {
            String text = new String(bytes, StandardCharsets.ISO_8859_1);
            this.bytes = bytes;
            names = ends(text, name(0));
            inboxes = ends(text, inbox(0));
        }

        private static int[] ends(String text, String word) {
            return Pattern.compile(word, Pattern.LITERAL)
                    .matcher(text)
                    .results()
                    .mapToInt(MatchResult::end)
                    .toArray();
        }
    }

    /**
     * @param requests to {@code name(0)}; those for NATS name {@code inbox(0)} too
     * @param across true if each name in a request becomes that of another stream
     */
    public StreamRequests(List<byte[]> requests, int streams, boolean across) {
        templates = requests.stream().map(Template::new).toList();
        this.streams = streams;
        this.across = across;
    }

    public static String name(int stream) {
        return numbered(PREFIX, stream);
    }

    static String inbox(int connection) {
        return numbered("_INBOX.", connection);
    }

    private static String numbered(String prefix, int number) {
        return prefix + String.format(Locale.ROOT, "%0" + DIGITS + "d", number);
    }

    /** A connection with a buffer of its own, because a large request may be sent in pieces. */
    public ClosedLoop.Talk talk(int connection, String greeting, int answersEach, Answers answers) {
        int longest =
                templates.stream().mapToInt(each -> each.bytes.length).max().orElseThrow();
        return new ClosedLoop.Talk(
                ByteBuffer.wrap(Events.bytes(greeting)),
                ClosedLoop.Request.of(new byte[longest], answersEach, 1),
                answers,
                buffer -> next(connection, buffer));
    }

    /** Writes the next request to the start of a buffer, and sets the buffer's limit. */
    void next(int connection, ByteBuffer buffer) {
        long place = across ? sent : sent / streams + sent % streams;
        Template template = templates.get((int) (place % templates.size()));
        ByteBuffer unused = buffer.limit(template.bytes.length).put(0, template.bytes);
        for (int i = 0; i < template.names.length; i++) {
            long turn = across ? sent * template.names.length + i : sent;
            write((int) (turn % streams), buffer, template.names[i]);
        }
        for (int end : template.inboxes) {
            write(connection, buffer, end);
        }
        sent++;
    }

    /** The digits are zeros before. */
    private static void write(int number, ByteBuffer buffer, int end) {
        int at = end;
        for (int rest = number; rest > 0; rest /= 10) {
            ByteBuffer unused = buffer.put(--at, (byte) ('0' + rest % 10));
        }
    }
}
