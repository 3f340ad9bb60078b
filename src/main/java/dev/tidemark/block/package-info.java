/**
 * Events compressed together, in the one form that the live log, the archive, the tier and backups share.
 *
 * <p><b>zstd is native, with a library in Java as the fallback</b> for a temporary directory that allows no programs.
 * The fallback takes 2 to 3 times the processor time to compress 64 KiB of real events.
 */
@NullMarked
@CheckReturnValue
package dev.tidemark.block;

import com.google.errorprone.annotations.CheckReturnValue;
import org.jspecify.annotations.NullMarked;
