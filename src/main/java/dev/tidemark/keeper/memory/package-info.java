/**
 * Limits the memory of streams. A {@code MemoryPool} is shared by the shards of a process, and each keeper draws on it
 * through its {@code MemoryBudget}. {@code MemoryEviction} drops cached events when the budget is short. Appends wait or
 * are refused if that isn't enough.
 *
 * <p>Once streams take about an eighth of the heap, fewer archived events stay in memory, down to an eighth of
 * {@code memory.max}. More tails then come from the archive.
 */
@NullMarked
@CheckReturnValue
package dev.tidemark.keeper.memory;

import com.google.errorprone.annotations.CheckReturnValue;
import org.jspecify.annotations.NullMarked;
