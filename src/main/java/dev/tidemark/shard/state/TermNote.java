package dev.tidemark.shard.state;

import dev.tidemark.tier.Term;
import java.util.List;
import java.util.Optional;

/**
 * The text at the end of a voucher. It names the last owner that was permitted to serve, and that owner's term. The
 * next owner may continue the term if that owner has ended. An <i>heir</i> is a server that has continued the term
 * already.
 *
 * <pre>
 *   &lt;cluster.url&gt; &lt;name of the claim&gt; &lt;heir&gt;…
 * </pre>
 *
 * @param url refuses connections once that owner's process has ended
 */
record TermNote(String url, Term term) {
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
