package dev.tidemark.event;

/**
 * The number of the form in which data is stored. A server writes only the newest format, and reads all of them. It
 * marks each place with the number before it writes there: a data directory, a tier and a backup. A place without a
 * mark has format 1. Every server refuses a place whose number it doesn't know.
 *
 * <p>A change that the previous release would misread takes the next number. An addition that it safely ignores needs
 * none.
 */
public final class StoredFormat {
    private StoredFormat() {}

    /** The format that this version writes. */
    public static int newest() {
        return 12;
    }

    /** The reason why a storage location with a newer format is refused. */
    public static String refusal(String place, int format) {
        return place + " has format " + format + ", and this version of Tidemark reads formats up to " + newest()
                + "; use the version that wrote it, or a newer one";
    }
}
