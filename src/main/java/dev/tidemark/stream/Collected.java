package dev.tidemark.stream;

/**
 * The progress of a collection, or of one of its members.
 *
 * @param isWhole true if the collection has all events that its sources had acknowledged before the call
 * @param lagMs age of the oldest waiting work
 * @param isWalking true until all sources have been checked, after the creation or a start
 * @param trouble the reason why copying is blocked; empty if there is none
 */
public record Collected(boolean isWhole, long lagMs, boolean isWalking, String trouble) {
    public static final Collected WHOLE = new Collected(true, 0, false, "");

    public static Collected unknown(String why) {
        return new Collected(false, 0, false, why);
    }

    public Collected and(Collected other) {
        return new Collected(
                isWhole && other.isWhole,
                Math.max(lagMs, other.lagMs),
                isWalking || other.isWalking,
                trouble.isEmpty() ? other.trouble : trouble);
    }
}
