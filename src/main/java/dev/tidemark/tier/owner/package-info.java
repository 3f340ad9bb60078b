/** The tier as its owner uses it: uploads, retention, deletions, and reads behind the local archive. */
@NullMarked
@CheckReturnValue
package dev.tidemark.tier.owner;

import com.google.errorprone.annotations.CheckReturnValue;
import org.jspecify.annotations.NullMarked;
