package dev.tidemark.cli.terminal;

import dev.tidemark.server.config.Secrets;
import java.util.List;

/**
 * Refuses a command line with a password or a token where none belongs. As the name of a stream or a file, it would appear
 * in messages, and in the server's log.
 */
public final class MisplacedSecrets {
    /** The options that take a secret, and those whose value is text of events, in the form {@code --option=value}. */
    private static final String ALLOWED =
            "(?s)--(url|token|redis|source)=.*|--header=[\\w.-]+=.*|(.*=|--)filter=.*[\"'].*";

    private MisplacedSecrets() {}

    /** @throws CommandFailure naming the argument by its number */
    public static void refuse(List<String> words) {
        // The words of a handler are its own.
        int end = words.contains("--") && words.get(0).equals("consume") ? words.indexOf("--") : words.size();
        for (int i = 0; i < end; i++) {
            String word = words.get(i);
            String withOption = (i == 0 || word.startsWith("--") ? "" : words.get(i - 1) + "=") + word;
            if (Secrets.areIn(word) && !withOption.matches(ALLOWED)) {
                throw CommandFailure.usage("argument " + (i + 1) + " has a password or a token, which belongs only in"
                        + " --url, --token, --redis or --source; a bucket's credentials come from AWS's variables");
            }
        }
    }
}
