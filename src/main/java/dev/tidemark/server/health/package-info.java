/** Health checks, metrics, and the watches over the heap. */
@NullMarked
@CheckReturnValue
package dev.tidemark.server.health;

import com.google.errorprone.annotations.CheckReturnValue;
import org.jspecify.annotations.NullMarked;
