/** Events compressed together, in the one form that the live log, the archive, the tier and backups share. */
@NullMarked
@CheckReturnValue
package dev.tidemark.block;

import com.google.errorprone.annotations.CheckReturnValue;
import org.jspecify.annotations.NullMarked;
