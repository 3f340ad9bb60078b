/** The groups that a shard has loaded: their state, and the takes, claims and verbs that change it. */
@NullMarked
@CheckReturnValue
package dev.tidemark.group.delivery;

import com.google.errorprone.annotations.CheckReturnValue;
import org.jspecify.annotations.NullMarked;
