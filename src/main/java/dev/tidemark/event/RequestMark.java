package dev.tidemark.event;

/**
 * The mark on the first event of a request with a {@link Producer}. By this mark a retry is recognized and gets the first response again.
 *
 * @param body hash of the body
 * @param ids of all its events
 */
public record RequestMark(BodyHash body, RequestIds ids) {}
