/**
 * Erases old events and single ones: hides them at once, and sweeps their payloads away later.
 *
 * <p><b>Words.</b> The <i>horizon</i> is the event up to which all of a stream's history is erased. A <i>stamp</i> is
 * the time of an erasure, which also orders the erasures of a stream. A <i>sweep</i> rewrites stored copies of erased
 * events as blanks.
 *
 * <p><b>Erased payloads are left out whenever events are copied</b>: by folds, compactions, rebuilds, uploads and
 * backups. So the record can say what is swept. Only a segment can arrive late, and its name has the stamp of the
 * erasures that it knows.
 *
 * <p><b>Redis may keep a blank.</b> With a window, a quiet stream's last entries stay above W for good. A trim there
 * would look like a loss, so a script copies the key with blanks.
 */
@NullMarked
@CheckReturnValue
package dev.tidemark.erase;

import com.google.errorprone.annotations.CheckReturnValue;
import org.jspecify.annotations.NullMarked;
