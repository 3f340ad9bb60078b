package dev.tidemark.livelog.source;

import dev.tidemark.livelog.LiveLogException;
import java.util.regex.Pattern;

/**
 * The rights that a source's user needs, as the command that grants them. An error about a missing right shows it.
 *
 * @param user name of the user
 * @param version Redis's version; empty if it isn't known
 */
record AccessRights(String user, String version) {
    private static final String READ = " +hello +ping +multi +exec +xinfo +xrange +xrevrange +client|tracking";
    private static final String TRIM =
            " +xpending +xtrim +eval +evalsha +script|load +xgroup|create +xgroup|setid +xgroup|destroy";
    private static final String FIND = " +scan +type";

    /** Redis's words for a missing right. Inside a script they differ from version to version. */
    private static final Pattern REFUSAL =
            Pattern.compile("NOPERM|ACL failure in script|The user executing the script can't");

    /** The operations that need rights. */
    enum Use {
        READ,
        TRIM,
        FIND
    }

    /** The whole command for one key or a pattern of keys. */
    String command(String keys, Use use) {
        // Only Redis 7 distinguishes read access from write access.
        boolean readOnly = use != Use.TRIM && !version.startsWith("6.");
        return "ACL SETUSER " + user + " on >… " + (readOnly ? "%R~" : "~") + keys + READ
                + (use == Use.TRIM ? TRIM : "") + (use == Use.FIND ? FIND : "");
    }

    /** Adds the missing rights to an error about rights; all other errors stay as they are. */
    Throwable explained(Throwable error, String keys, Use use) {
        return error instanceof LiveLogException refused
                        && REFUSAL.matcher(String.valueOf(refused.getMessage())).find()
                ? new LiveLogException(
                        refused.kind(), refused.getMessage() + "; allowed would be: " + command(keys, use), refused)
                : error;
    }
}
