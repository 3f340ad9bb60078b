package dev.tidemark.resp;

import dev.tidemark.support.Waiting;
import java.io.BufferedInputStream;
import java.io.ByteArrayOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** A Redis client that understands nothing: it gives replies as they came, each byte a character. */
public final class RespSocket implements AutoCloseable {
    private static final Pattern ID = Pattern.compile("\\d{13}-\\d+");

    private final Socket socket;
    private final InputStream in;

    public RespSocket(int port) throws IOException {
        this(new Socket(InetAddress.getLoopbackAddress(), port));
    }

    /** The other end of a connection: its requests have the form of replies. */
    public RespSocket(Socket socket) throws IOException {
        this.socket = socket;
        socket.setSoTimeout(Waiting.DEADLINE_MS);
        socket.setTcpNoDelay(true);
        in = new BufferedInputStream(socket.getInputStream(), 1 << 16);
    }

    /** A request as bytes. */
    public static String request(String... words) {
        StringBuilder request = new StringBuilder("*" + words.length + "\r\n");
        for (String word : words) {
            request.append('$')
                    .append(word.length())
                    .append("\r\n")
                    .append(word)
                    .append("\r\n");
        }
        return request.toString();
    }

    public void send(String bytes) throws IOException {
        socket.getOutputStream().write(bytes.getBytes(StandardCharsets.ISO_8859_1));
    }

    /** Closes the sending side. */
    public void sendsNothingMore() throws IOException {
        socket.shutdownOutput();
    }

    public String ask(String... words) throws IOException {
        send(request(words));
        return reply();
    }

    /** Asks with words that have spaces between them. */
    public String line(String words) throws IOException {
        return ask(words.split(" ", -1));
    }

    /** Sends such lines in one piece, and doesn't wait. */
    public void sendLines(String... lines) throws IOException {
        send(Stream.of(lines).map(words -> request(words.split(" ", -1))).collect(Collectors.joining()));
    }

    /** Waits until the server has so many clients that wait for entries. */
    public void awaitBlocked(int clients) {
        Waiting.await()
                .pollInterval(Duration.ofMillis(10))
                .until(() -> ask("INFO", "clients").contains("blocked_clients:" + clients + "\r"));
    }

    /** The ids of entries in a reply. */
    public static List<String> ids(String reply) {
        return ID.matcher(reply).results().map(MatchResult::group).toList();
    }

    /** One whole reply. */
    public String reply() throws IOException {
        StringBuilder reply = new StringBuilder();
        reply(reply);
        return reply.toString();
    }

    private void reply(StringBuilder reply) throws IOException {
        String line = line();
        reply.append(line).append("\r\n");
        char sign = line.charAt(0);
        if ("$=*~%>".indexOf(sign) < 0) {
            return;
        }
        int size = Integer.parseInt(line.substring(1));
        if (sign == '$' || sign == '=') {
            reply.append(size < 0 ? "" : new String(in.readNBytes(size + 2), StandardCharsets.ISO_8859_1));
            return;
        }
        for (int i = sign == '%' ? 2 * size : size; i > 0; i--) {
            reply(reply);
        }
    }

    private String line() throws IOException {
        ByteArrayOutputStream line = new ByteArrayOutputStream();
        for (int b = in.read(); b != '\r'; b = in.read()) {
            if (b < 0) {
                throw new EOFException("closed after '" + line + "'");
            }
            line.write(b);
        }
        if (in.read() != '\n') {
            throw new IOException("not a reply: " + line);
        }
        return line.toString(StandardCharsets.ISO_8859_1);
    }

    /** Waits for the end of the connection. False if more comes. */
    public boolean isClosedByServer() throws IOException {
        try {
            return in.read() < 0;
        } catch (java.net.SocketException reset) {
            return true;
        }
    }

    @Override
    public void close() throws IOException {
        socket.close();
    }
}
