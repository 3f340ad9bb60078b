/**
 * Events compressed together, in the one form that the live log, the archive, the tier and backups share.
 *
 * <p><b>A batch is compressed once, by its keeper.</b> Memory keeps the block beside the events, and the fold writes
 * the same bytes. The fold compresses only smaller appends, and the events that it reorders in streams with stripes or
 * a window.
 */
@NullMarked
@CheckReturnValue
package dev.tidemark.block;

import com.google.errorprone.annotations.CheckReturnValue;
import org.jspecify.annotations.NullMarked;
