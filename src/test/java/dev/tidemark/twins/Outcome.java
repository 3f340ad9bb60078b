package dev.tidemark.twins;

import io.vertx.core.json.Json;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.util.Comparator;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.IntStream;

/**
 * The result of one caller in one trial.
 *
 * @param caller the same for all trials of the same thing
 * @param client the build of the caller's client; null for a plain protocol
 * @param seen JSON. Ids, times and the wording of errors are masked
 */
record Outcome(String caller, Build client, Object seen, Set<Harm> harms) {
    private static final String MASK = "*";
    private static final Pattern ID = Pattern.compile("EVT[0-9A-Za-z]{11}|\\d{13}-\\d+");
    private static final Pattern VARYING_FIELD = Pattern.compile(
            "cursor|next|at|time|generation|session|seam|detail|title|hint|searched|created|given|.*_(at|ms)|.*-offset|retry-after");

    Outcome {
        seen = masked(Json.decodeValue(Json.encode(seen)));
    }

    private static Object masked(Object json) {
        if (json instanceof JsonObject object) {
            JsonObject masked = new JsonObject();
            for (var field : object) {
                boolean varies = field.getValue() != null
                        && VARYING_FIELD.matcher(field.getKey()).matches();
                masked.put(field.getKey(), varies ? MASK : masked(field.getValue()));
            }
            return masked;
        }
        if (json instanceof JsonArray array) {
            return new JsonArray(array.stream().map(Outcome::masked).toList());
        }
        return json instanceof String text ? ID.matcher(text).replaceAll(MASK) : json;
    }

    /** The first difference, as {@code PLACE: OLD -> NEW}. Fields that only the newer one has don't count. */
    Optional<String> changeTo(Outcome newer) {
        return change("", seen, newer.seen);
    }

    private static Optional<String> change(String place, Object old, Object now) {
        if (old instanceof JsonObject before && now instanceof JsonObject after) {
            return before.fieldNames().stream()
                    // Another type of message explains all its other fields.
                    .sorted(Comparator.comparing(name -> !name.equals("type")))
                    .flatMap(name -> after.containsKey(name)
                            ? change(place + "." + name, before.getValue(name), after.getValue(name)).stream()
                            : Optional.of(
                                    place + "." + name + ": " + Json.encode(before.getValue(name)) + " -> nothing")
                                    .stream())
                    .findFirst();
        }
        if (old instanceof JsonArray before && now instanceof JsonArray after) {
            return IntStream.range(0, Math.max(before.size(), after.size()))
                    .mapToObj(i -> change(place + "[" + i + "]", item(before, i), item(after, i)))
                    .flatMap(Optional::stream)
                    .findFirst();
        }
        return Objects.equals(old, now)
                ? Optional.empty()
                : Optional.of((place.isEmpty() ? "" : place + ": ") + Json.encode(old) + " -> " + Json.encode(now));
    }

    private static Object item(JsonArray array, int index) {
        return index < array.size() ? array.getValue(index) : "nothing";
    }
}
