/**
 * Events compressed together, in the one form that the live log, the archive, the tier and backups share.
 *
 * <p><b>zstd is native, with a library in Java as the fallback</b> for a temporary directory that allows no programs.
 * The fallback takes 2 to 3 times the processor time to compress 64 KiB of real events.
 *
 * <p><b>A batch is compressed once, by its keeper.</b> Memory keeps the block beside the events, and the fold writes
 * the same bytes. The fold compresses only smaller appends, and the events that it reorders in streams with stripes or
 * a window. The format of blocks begins with the first write that can use it. Until then, and while an older node runs,
 * events are written one by one. So no append waits for the format's marker.
 */
@NullMarked
@CheckReturnValue
package dev.tidemark.block;

import com.google.errorprone.annotations.CheckReturnValue;
import org.jspecify.annotations.NullMarked;
