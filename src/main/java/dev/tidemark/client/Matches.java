package dev.tidemark.client;

/**
 * The result of {@link TidemarkClient#search}.
 *
 * @param tail the newest events that match
 * @param incomparable see {@link EventReader#incomparable}
 */
public record Matches(Tail tail, long incomparable) {}
