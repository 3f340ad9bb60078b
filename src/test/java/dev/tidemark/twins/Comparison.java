package dev.tidemark.twins;

import static java.util.stream.Collectors.groupingBy;
import static java.util.stream.Collectors.toCollection;

import io.vertx.core.json.Json;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;

/**
 * Compares the outcomes of one script, caller by caller. The newer build may show no harm that the older one never showed. Each of its
 * results must be one that the older build had too, unless it is less harmful than all of these, or {@link Intended}.
 */
final class Comparison {
    enum Verdict {
        WORSE,
        CHANGED,
        INTENDED,
        BETTER,
        BAD_IN_BOTH;

        boolean fails() {
            return this == WORSE || this == CHANGED;
        }
    }

    record Finding(Verdict verdict, String caller, String text) {
        @Override
        public String toString() {
            return verdict + " " + caller + ": " + text;
        }
    }

    private final List<Intended> intended;
    private final List<Finding> findings = new ArrayList<>();

    private Comparison(List<Intended> intended) {
        this.intended = intended;
    }

    /** Returns nothing for callers that saw the same, and came to no harm. */
    static List<Finding> of(String script, List<Outcome> before, List<Outcome> after, List<Intended> intended) {
        Comparison comparison = new Comparison(intended);
        Map<String, List<Outcome>> old = byCaller(before);
        Map<String, List<Outcome>> now = byCaller(after);
        old.forEach((caller, outcomes) -> now.putIfAbsent(caller, List.of()));
        now.forEach((caller, outcomes) ->
                comparison.compare(script + "/" + caller, old.getOrDefault(caller, List.of()), outcomes));
        return comparison.findings.stream().distinct().toList();
    }

    private static Map<String, List<Outcome>> byCaller(List<Outcome> outcomes) {
        return outcomes.stream().collect(groupingBy(Outcome::caller, TreeMap::new, toCollection(ArrayList::new)));
    }

    private void compare(String caller, List<Outcome> old, List<Outcome> now) {
        if (old.isEmpty() || now.isEmpty()) {
            findings.add(new Finding(Verdict.CHANGED, caller, "only one build has a result"));
            return;
        }
        String both = describe(old) + " -> " + describe(now);
        if (!harmsOf(old).containsAll(harmsOf(now))) {
            findings.add(new Finding(Verdict.WORSE, caller, both));
            return;
        }
        now.forEach(outcome -> compareSeen(caller, old, outcome));
        if (!harmsOf(old).isEmpty()) {
            findings.add(new Finding(
                    harmsOf(now).equals(harmsOf(old)) ? Verdict.BAD_IN_BOTH : Verdict.BETTER, caller, both));
        }
    }

    private void compareSeen(String caller, List<Outcome> old, Outcome now) {
        // A race decides which events go wrong, so such results are compared only by their harm.
        if (!Set.of(Harm.FAILED).containsAll(now.harms())) {
            return;
        }
        List<Optional<String>> changes = old.stream()
                .filter(one -> one.harms().equals(now.harms()))
                .map(one -> one.changeTo(now))
                .toList();
        if (changes.isEmpty() || changes.contains(Optional.<String>empty())) {
            return;
        }
        findings.add(changes.stream()
                .map(Optional::orElseThrow)
                .filter(change -> intended.stream().anyMatch(entry -> entry.covers(caller, change)))
                .findFirst()
                .map(change -> new Finding(Verdict.INTENDED, caller, change))
                .orElse(new Finding(Verdict.CHANGED, caller, changes.get(0).orElseThrow() + clientOf(now))));
    }

    private static Set<Harm> harmsOf(List<Outcome> outcomes) {
        return outcomes.stream()
                .flatMap(outcome -> outcome.harms().stream())
                .collect(toCollection(() -> EnumSet.noneOf(Harm.class)));
    }

    /** The harms with their frequency, and one example. */
    private static String describe(List<Outcome> outcomes) {
        List<Outcome> bad =
                outcomes.stream().filter(one -> !one.harms().isEmpty()).toList();
        if (bad.isEmpty()) {
            return outcomes.size() + " good";
        }
        String example = Json.encode(bad.get(0).seen());
        return "%d of %d %s %s%s"
                .formatted(
                        bad.size(),
                        outcomes.size(),
                        harmsOf(bad),
                        example.substring(0, Math.min(160, example.length())),
                        clientOf(bad.get(0)));
    }

    private static String clientOf(Outcome outcome) {
        return outcome.client() == null
                ? ""
                : " with the client of " + outcome.client().version();
    }
}
