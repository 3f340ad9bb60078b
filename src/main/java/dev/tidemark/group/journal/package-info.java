/** The stored form of groups: changes and snapshots, and how they are written and loaded. */
@NullMarked
@CheckReturnValue
package dev.tidemark.group.journal;

import com.google.errorprone.annotations.CheckReturnValue;
import org.jspecify.annotations.NullMarked;
