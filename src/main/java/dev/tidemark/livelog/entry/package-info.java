/**
 * The format of entries.
 *
 * <p><b>Words.</b> A <i>pack</i> is a block as one Redis entry. A <i>foreign entry</i> is one that another program has
 * written into a live log.
 */
@NullMarked
@CheckReturnValue
package dev.tidemark.livelog.entry;

import com.google.errorprone.annotations.CheckReturnValue;
import org.jspecify.annotations.NullMarked;
