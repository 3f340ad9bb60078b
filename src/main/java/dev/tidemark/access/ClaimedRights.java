package dev.tidemark.access;

import io.vertx.core.json.DecodeException;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Reads rights from the claims of a JSON Web Token. These forms mean the same:
 *
 * <pre>
 * {"read": ["orders/"], "metrics": true}     an object, or a text that holds one
 * ["read:orders/", "metrics"]                a list of scopes
 * "read:orders/ metrics"                     scopes with spaces between them
 * </pre>
 *
 * The scopes {@code read+write:orders/} and {@code read+append:orders/} stand for two each. Other scopes are ignored, because a token may be meant for other services, too.
 */
final class ClaimedRights {
    private static final String READ_AND = "read+";

    private ClaimedRights() {}

    /**
     * The rights in a token's claims; null if the claim is missing, or has no scope for us.
     *
     * @param manages false to ignore the right to manage, which other services use as a scope too
     */
    static @Nullable Rights of(JsonObject claims, String path, String scopePrefix, boolean manages) {
        Object claim = find(claims, path);
        if (claim instanceof String text) {
            return text.stripLeading().startsWith("{")
                    ? ofJson(text, manages)
                    : ofScopes(List.of(text.split(" ")), scopePrefix, manages);
        }
        return claim instanceof JsonObject object
                ? ofObject(object, manages)
                : ofScopes(texts(claim), scopePrefix, manages);
    }

    /** Follows a path. Names may have dots of their own, as URLs do, so the whole name is tried first. */
    private static @Nullable Object find(JsonObject in, String path) {
        Object found = in.getValue(path);
        for (int dot = path.indexOf('.'); found == null && dot >= 0; dot = path.indexOf('.', dot + 1)) {
            if (in.getValue(path.substring(0, dot)) instanceof JsonObject inner) {
                found = find(inner, path.substring(dot + 1));
            }
        }
        return found;
    }

    private static @Nullable Rights ofJson(String text, boolean manages) {
        try {
            return ofObject(new JsonObject(text), manages);
        } catch (DecodeException e) {
            return null;
        }
    }

    private static Rights ofObject(JsonObject rights, boolean manages) {
        return new Rights(
                texts(rights.getValue("read")),
                texts(rights.getValue("append")),
                texts(rights.getValue("write")),
                texts(rights.getValue("consume")),
                manages ? texts(rights.getValue("manage")) : List.of(),
                Boolean.TRUE.equals(rights.getValue("admin")),
                Boolean.TRUE.equals(rights.getValue("metrics")));
    }

    private static @Nullable Rights ofScopes(List<String> all, String prefix, boolean manages) {
        List<String> ours = withoutPrefix(prefix, all).stream()
                .flatMap(ClaimedRights::single)
                .toList();
        Rights rights = new Rights(
                withoutPrefix("read:", ours),
                withoutPrefix("append:", ours),
                withoutPrefix("write:", ours),
                withoutPrefix("consume:", ours),
                manages ? withoutPrefix("manage:", ours) : List.of(),
                ours.contains("admin"),
                ours.contains("metrics"));
        return rights.isEmpty() ? null : rights;
    }

    private static Stream<String> single(String scope) {
        return scope.startsWith(READ_AND + "write:") || scope.startsWith(READ_AND + "append:")
                ? Stream.of("read" + scope.substring(scope.indexOf(':')), scope.substring(READ_AND.length()))
                : Stream.of(scope);
    }

    private static List<String> withoutPrefix(String prefix, List<String> scopes) {
        return scopes.stream()
                .filter(scope -> scope.startsWith(prefix))
                .map(scope -> scope.substring(prefix.length()))
                .filter(rest -> !rest.isEmpty())
                .toList();
    }

    private static List<String> texts(@Nullable Object value) {
        return value instanceof JsonArray list
                ? list.stream()
                        .filter(String.class::isInstance)
                        .map(String.class::cast)
                        .filter(text -> !text.isEmpty())
                        .toList()
                : List.of();
    }
}
