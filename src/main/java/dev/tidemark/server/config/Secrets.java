package dev.tidemark.server.config;

import java.util.regex.Pattern;

/**
 * Finds passwords and tokens in the text of a setting or an argument. Such a text is refused wherever no secret belongs,
 * because any other value may appear in messages, in the log and in responses.
 */
public final class Secrets {
    private static final String NAME =
            "[\\w-]{0,40}(?:pass|pwd|secret|token|sig|credential|(?:api|access)[_-]?key)[\\w-]{0,40}=";

    /** Tidemark's own tokens, and JSON Web Tokens. */
    private static final Pattern TOKEN =
            Pattern.compile("tdm_[\\w-]{43,}|(?<![\\w-])eyJ[\\w-]{8,}\\.[\\w-]+\\.[\\w-]*");

    /** A {@link #NAME} with a whole word for a secret, unlike {@code assignee} or {@code passenger}. */
    private static final String SURE_NAME =
            "[\\w-]{0,40}(?:(?<![a-z])(?:pass|pwd|sig)|passw(?:or)?d|passphrase|secret|token"
                    + "|signature|credentials?|(?:api|access|secret)[_-]?key(?:id)?)(?:[_-][\\w-]{0,40})?=";

    /** A host with its port, which is no user with a password. */
    private static final String HOST = "(?:localhost|[\\w-]+\\.[\\w.-]+|\\[[\\w:.]+]):\\d{1,5}[/?#\\s]";

    /** A password in a URL, whose special characters may lack their encoding. Without a scheme, a port must follow. */
    private static final Pattern IN_URL = Pattern.compile(
            "(?is)://(?!" + HOST + ")[^/:]*:.*@|^[^/:\\s]*:(?!//)\\S+@[\\w.-]+:\\d|://.*[?&]" + SURE_NAME + ".");

    private static final Pattern LOGIN = Pattern.compile("(?s)(\\w://).*@|[^\\s'=/:]*:(?!//)\\S*@");
    private static final Pattern PARAMETER = Pattern.compile("(?is)((?:[?&]|--)" + NAME + ").*");

    private Secrets() {}

    /** True if the text surely has a password or a token. */
    public static boolean areIn(String text) {
        return TOKEN.matcher(text).find() || IN_URL.matcher(text).find();
    }

    /** The text without anything that may be a password or a token. Call this before the text is shortened. */
    public static String hidden(String text) {
        String shown = TOKEN.matcher(text).replaceAll("***");
        shown = LOGIN.matcher(shown).replaceAll("$1***@");
        return PARAMETER.matcher(shown).replaceAll("$1***");
    }
}
