package dev.tidemark.event.id;

/**
 * The prefixes by which lists select streams. Such a prefix may end with a mark that stands for the end of a name, and
 * then selects that name alone. The mark is a control character, so no name has it, and it sorts before all others.
 */
public final class NamePrefix {
    private static final String END = "\0";

    private NamePrefix() {}

    /** The prefix that selects only this name. */
    public static String only(String name) {
        return name + END;
    }

    /** The lowest text that a prefix selects. */
    public static String lowest(String prefix) {
        return prefix.endsWith(END) ? prefix.substring(0, prefix.length() - 1) : prefix;
    }

    public static boolean selects(String prefix, String name) {
        return prefix.endsWith(END) ? name.equals(lowest(prefix)) : name.startsWith(prefix);
    }
}
