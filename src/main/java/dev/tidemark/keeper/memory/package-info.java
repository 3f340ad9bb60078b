/**
 * Limits the memory of streams. A {@code MemoryPool} is shared by the shards of a process, and each keeper draws on it
 * through its {@code MemoryBudget}. {@code MemoryEviction} drops cached events when the budget is short. Appends wait or
 * are refused if that isn't enough.
 */
@NullMarked
@CheckReturnValue
package dev.tidemark.keeper.memory;

import com.google.errorprone.annotations.CheckReturnValue;
import org.jspecify.annotations.NullMarked;
