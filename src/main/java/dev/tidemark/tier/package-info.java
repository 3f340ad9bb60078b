/** Copies of archives in an object store: the stores, the names of objects, backup and restore. */
@NullMarked
@CheckReturnValue
package dev.tidemark.tier;

import com.google.errorprone.annotations.CheckReturnValue;
import org.jspecify.annotations.NullMarked;
