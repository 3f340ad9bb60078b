package dev.tidemark.stream;

import dev.tidemark.event.id.Problem;

/**
 * Decides the error of a request that meets a {@linkplain LiveStream#hasBegunRenewal renewal}. The keeper and the archive
 * of the old stream are closed then, so the request fails as if the stream were deleted or damaged. It is neither, and a
 * retry reaches the new stream.
 */
public final class RenewalErrors {
    private RenewalErrors() {}

    /** Returns an error that asks for a retry if a renewal of the stream has begun, and otherwise {@code problem}. */
    public static Problem retryOr(LiveStream stream, Problem problem) {
        return appliesTo(stream) ? retry(stream) : problem;
    }

    /** Like {@link #retryOr(LiveStream, Problem)}, for any failure. */
    public static Throwable retryOr(LiveStream stream, Throwable failure) {
        return appliesTo(stream) ? retry(stream) : failure;
    }

    /** True during a renewal of the stream, and after one that succeeded. */
    public static boolean appliesTo(LiveStream stream) {
        return stream.hasBegunRenewal() || stream.isRenewed();
    }

    private static Problem retry(LiveStream stream) {
        return new Problem(
                Problem.Kind.UNAVAILABLE,
                "the key of stream '" + stream.name() + "' was written anew; connect again to go on there");
    }
}
