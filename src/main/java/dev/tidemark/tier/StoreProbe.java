package dev.tidemark.tier;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * Tests whether a store supports each request that the tier needs, on a small object below {@code trial/}.
 *
 * @param missing a message for each request that the store refuses, or responds to wrongly
 * @param isUsable true if events can be stored and read back; at most deletions fail
 */
public record StoreProbe(List<String> missing, boolean isUsable) {
    private static final String FOLDER = "trial/";
    private static final String TEXT = "Tidemark tries this store.\n";
    private static final int PART_FROM = 9;
    private static final int PART_BYTES = 5;

    public StoreProbe {
        missing = List.copyOf(missing);
    }

    /**
     * Runs the test. Blocking I/O.
     *
     * @param id id of the data directory, so that servers don't disturb each other
     * @param data the data directory
     * @throws IOException if the store is unreachable, which says nothing about what it supports
     */
    public static StoreProbe of(ObjectStore store, String id, Path data) throws IOException {
        String name = FOLDER + id;
        List<String> missing = new ArrayList<>();
        boolean stored = works("put (s3:PutObject)", missing, () -> {
            store.putText(name, TEXT, data.resolve("trial.part"));
            return true;
        });
        // If the put has failed, the listing can't show the object. It then only has to be accepted.
        boolean listed = works(
                "list (s3:ListBucket)",
                missing,
                () -> store.list(FOLDER).contains(new ObjectStore.Stored(name, TEXT.length())) || !stored);
        boolean usable = stored
                && works("get (s3:GetObject)", missing, () -> gives(store, name, 0, TEXT.length()))
                && works("get of a range", missing, () -> gives(store, name, PART_FROM, PART_BYTES))
                && listed;
        var unused = works("delete (s3:DeleteObject)", missing, () -> {
            store.delete(name);
            return !listed
                    || store.list(FOLDER).stream()
                            .noneMatch(object -> object.name().equals(name));
        });
        return new StoreProbe(missing, usable);
    }

    private static boolean gives(ObjectStore store, String name, int from, int length) throws IOException {
        return new String(store.get(name, from, length), StandardCharsets.US_ASCII)
                .equals(TEXT.substring(from, from + length));
    }

    private interface Request {
        /** Sends the request. True if the response is correct. */
        boolean run() throws IOException;
    }

    private static boolean works(String what, List<String> missing, Request request) throws IOException {
        try {
            if (request.run()) {
                return true;
            }
            missing.add(what + ": the answer is wrong");
        } catch (ObjectStore.Refused e) {
            missing.add(what + ": " + e.response());
        }
        return false;
    }

    /** A warning that lists the missing requests; empty if there are none. */
    public String warning() {
        return missing.isEmpty() ? "" : "the store lacks requests that the tier needs: " + String.join(", ", missing);
    }
}
