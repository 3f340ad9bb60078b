/**
 * The clock, event loops and workers as ports, so that logic runs in tests without Vert.x and without waiting.
 *
 * <p><b>Readers reserve memory before they read</b>, and never wait for more while they hold a reservation
 * ({@code ClientMemory}). A range reserves page by page, and a take ends early. A tail grows while there is room.
 * Otherwise it drops its events, waits for the whole size, and starts again. Reads from storage have reserves of their
 * own ({@code ReadLane}), so a reservation always ends, also across nodes.
 *
 * <p><b>Each client's share of a budget depends on what is left</b> ({@code BodyMemory}, {@code MemoryBudget}). Fixed
 * shares are too small for one honest client, or too large for many.
 *
 * <p><b>The histograms are our own</b> ({@code DurationHistogram}), because Micrometer's timers cost more per event.
 */
@NullMarked
@CheckReturnValue
package dev.tidemark.runtime;

import com.google.errorprone.annotations.CheckReturnValue;
import org.jspecify.annotations.NullMarked;
