/**
 * The tier as its owner uses it: uploads, retention, deletions, and reads of events that the local archive lacks. A
 * stream's <i>safe mark</i> is the position up to which it is uploaded and confirmed.
 */
@NullMarked
@CheckReturnValue
package dev.tidemark.tier.owner;

import com.google.errorprone.annotations.CheckReturnValue;
import org.jspecify.annotations.NullMarked;
