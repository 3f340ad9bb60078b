/**
 * Merges the members of a spread stream into one order: {@code SpreadTail} for the newest events, {@code SpreadRange}
 * for a range, and {@code SpreadFeed} for subscriptions. Each keeps a {@code MemberBuffer} or an {@code EventRun} for
 * each member.
 */
@NullMarked
@CheckReturnValue
package dev.tidemark.spread.merge;

import com.google.errorprone.annotations.CheckReturnValue;
import org.jspecify.annotations.NullMarked;
