/** Runs with consumer groups. */
@NullMarked
@CheckReturnValue
package dev.tidemark.loadtest.compare.groups;

import com.google.errorprone.annotations.CheckReturnValue;
import org.jspecify.annotations.NullMarked;
