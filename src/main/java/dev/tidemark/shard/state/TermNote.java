package dev.tidemark.shard.state;

import dev.tidemark.tier.Term;
import java.util.List;
import java.util.Optional;

/**
 * The note at the end of a voucher, by which a shard's next owner can serve even while the tier is unreachable.
 *
 * <p>A new owner must usually store a claim in the tier before it serves, so that the previous owner can find out that
 * it was replaced. That claim begins a <i>term</i>. But a previous owner that has recorded its stop needn't find out
 * anything. The new owner may then serve at once under the old claim, and store its own in the background. This is
 * called <i>continuing the term</i>, and the new owner is an <i>heir</i> of the term.
 *
 * <p>The note has the previous owner's address and term. Its words are separated by spaces:
 *
 * <pre>
 *   &lt;cluster.url&gt; &lt;name of the claim&gt; &lt;heir&gt;…
 * </pre>
 *
 * <p>For example, A stores claim 7, and writes the note "url-of-A claim-7". A stops. B serves under claim 7, and writes
 * "url-of-B claim-7 B". If B stops too, C continues the same term. C then knows from the note that a claim of B in the
 * tier is no sign of a later owner.
 *
 * @param url the address of the last owner that was permitted to serve, which only release 0.7.0 reads
 * @param term the claim under which that owner served, and the heirs so far
 */
record TermNote(String url, Term term) {
    /** Parses a note. Empty if the text names no term. */
    static Optional<TermNote> parse(String text) {
        List<String> words = List.of(text.split(" ", -1));
        return words.size() < 2
                ? Optional.empty()
                : Optional.of(new TermNote(words.get(0), new Term(words.get(1), words.subList(2, words.size()))));
    }

    String text() {
        return (url + " " + term.claim() + " " + String.join(" ", term.heirs())).strip();
    }
}
