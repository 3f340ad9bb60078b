package dev.tidemark.cli.terminal;

import dev.tidemark.client.TidemarkException;
import java.net.http.HttpConnectTimeoutException;
import java.util.Locale;
import java.util.Set;
import java.util.function.LongUnaryOperator;
import java.util.regex.Pattern;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;

/** Ends a command without success, with one line for people and an exit code. Carries no stack trace. */
public final class CommandFailure extends RuntimeException {
    private static final long serialVersionUID = 1L;
    private static final Pattern LINE = Pattern.compile("\\bline (\\d{1,9})\\b");
    private static final Pattern NUMBER = Pattern.compile("\\b\\d{1,9}\\b");

    /** The hint for a filter that a shell may have changed, by removing double quotes and splitting at blanks. */
    public static final String QUOTE_FILTER = "in a shell, put the whole filter in single quotes";

    // ---- exit codes
    /** Refused by the server, cut short, or damage found. */
    public static final int REFUSED = 1;
    /** The command line or the configuration is wrong. */
    public static final int USAGE = 2;
    /** The server can't be reached, or the connection to it broke. */
    static final int NOT_REACHABLE = 3;

    private final int exitCode;

    /** @param exitCode one of the constants above */
    public CommandFailure(int exitCode, String message) {
        super(message, null, false, false);
        this.exitCode = exitCode;
    }

    public static CommandFailure refused(String message) {
        return new CommandFailure(REFUSED, message);
    }

    public static CommandFailure usage(String message) {
        return new CommandFailure(USAGE, message);
    }

    public static CommandFailure notReachable(String message) {
        return new CommandFailure(NOT_REACHABLE, message);
    }

    /**
     * The failure of a call to the server.
     *
     * @param server the server's URL
     * @param lineOf turns the number of a line in the request into its number in the input
     */
    public static CommandFailure of(TidemarkException failed, String server, LongUnaryOperator lineOf) {
        if (failed.status() == 400
                && "order_key".equals(failed.field("parameter"))
                && failed.field("position") != null) {
            return usage(failed.detail());
        }
        if (failed.status() > 0) {
            return isAboutFilter(failed) ? wrongFilter(failed) : refused(refusal(failed, lineOf));
        }
        if (failed.type().equals(TidemarkException.NOT_CONNECTED)) {
            Throwable why = cause(failed);
            if (why instanceof SSLException || (why != null && why.getCause() instanceof SSLException)) {
                return notReachable("can't reach " + server + ": TLS failed: " + why.getMessage());
            }
            boolean late = why instanceof HttpConnectTimeoutException;
            return notReachable(
                    "can't reach " + server + (late ? " within 5s" : "") + "; is the server running there?");
        }
        return failed.type().equals(TidemarkException.CONNECTION_LOST)
                ? notReachable(lost(server, cause(failed)))
                : refused(failed.detail());
    }

    /** True if the server has refused the text of {@code --filter}, or of an option with a path. */
    public static boolean isAboutFilter(TidemarkException refused) {
        String parameter = refused.field("parameter");
        return refused.status() == 400
                && parameter != null
                && Set.of("filter", "newest_by", "value", "by").contains(parameter);
    }

    public static CommandFailure wrongFilter(TidemarkException refused) {
        String option = String.valueOf(refused.field("parameter")).replace('_', '-');
        String quotes = option.equals("filter") ? QUOTE_FILTER : "in a shell, put the path in single quotes";
        return usage(
                "--" + option + ": " + refused.detail() + (refused.field("position") == null ? "" : "; " + quotes));
    }

    /** The failure that the client met, without the client's own exceptions around it. */
    public static @Nullable Throwable cause(TidemarkException failed) {
        Throwable cause = failed.getCause();
        return cause instanceof TidemarkException inner ? cause(inner) : cause;
    }

    /** Describes a connection that broke. */
    public static String lost(String server, @Nullable Throwable why) {
        String reason = why == null ? null : why.getMessage();
        return "the connection to " + server + " was lost" + (reason == null ? "" : " (" + reason + ")");
    }

    /**
     * Describes a response that isn't a success, in one line.
     *
     * @param lineOf turns the number of a line in the request into its number in the input
     */
    public static String refusal(TidemarkException refused, LongUnaryOperator lineOf) {
        String title = refused.field("title");
        if (title == null) {
            return refused.type().startsWith("urn:tidemark:")
                    ? refused.detail()
                    : "the server answered with HTTP status " + refused.status();
        }
        String detail = refused.field("detail");
        String lines = refused.field("lines");
        String earliest = refused.field("earliest");
        return refused.status() + " " + title.toLowerCase(Locale.ROOT)
                + (detail == null ? "" : ": " + renumbered(LINE, "line ", detail, lineOf))
                + (lines == null
                        ? ""
                        : "; lines "
                                + renumbered(
                                        NUMBER,
                                        "",
                                        lines.replaceAll("[\\[\\]\\s]", "").replace(",", ", "),
                                        lineOf))
                + (earliest == null || (detail != null && detail.contains(earliest))
                        ? ""
                        : "; the earliest is " + earliest)
                + (detail != null && detail.startsWith("a token is needed")
                        ? "; this command takes it from --token or TIDEMARK_TOKEN"
                        : "");
    }

    private static String renumbered(Pattern number, String before, String text, LongUnaryOperator lineOf) {
        return number.matcher(text).replaceAll(found -> {
            String digits = found.group().substring(before.length());
            return before + lineOf.applyAsLong(Long.parseLong(digits));
        });
    }

    public int exitCode() {
        return exitCode;
    }

    public String message() {
        return String.valueOf(getMessage());
    }
}
