package dev.tidemark.client;

import dev.tidemark.client.TidemarkException.Stored;
import dev.tidemark.client.wire.JsonFields;
import dev.tidemark.client.wire.JsonText;
import java.io.ByteArrayOutputStream;
import java.nio.charset.CharsetEncoder;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.BooleanSupplier;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/** The parts of one call of {@link TidemarkClient#appendMany}, and their outcomes over all tries. Not thread-safe. */
final class ManyParts {
    /** The events for one stream. */
    private static final class Part {
        final String stream;
        final byte[] lines;
        final int count;

        @Nullable
        Appended appended;

        @Nullable
        TidemarkException failure;
        /** True once any try may have stored the events. */
        boolean inDoubt;

        Part(String stream, List<NewEvent> events) {
            this.stream = stream;
            count = events.size();
            byte[] head = ("{\"stream\":" + JsonText.quote(stream) + ",").getBytes(StandardCharsets.UTF_8);
            ByteArrayOutputStream out = new ByteArrayOutputStream();
            for (NewEvent event : events) {
                out.writeBytes(head);
                event.writeMembers(out);
            }
            lines = out.toByteArray();
        }

        boolean isOpen() {
            return appended == null && (failure == null || failure.retryable());
        }

        void failed(TidemarkException e) {
            failure = e;
            inDoubt |= Doubt.of(e) != Doubt.NONE;
        }
    }

    private final List<Part> parts = new ArrayList<>();

    /** True if the events have keys, so that the request has no producer. */
    final boolean hasKeys;

    ManyParts(Map<String, ? extends List<NewEvent>> events) {
        hasKeys = events.values().stream().anyMatch(NewEvent::anyHasKey);
        CharsetEncoder utf8 = StandardCharsets.UTF_8.newEncoder();
        events.forEach((stream, own) -> {
            if (!utf8.canEncode(stream)) {
                throw new IllegalArgumentException("a stream's name has half of a surrogate pair");
            }
            if (!own.isEmpty()) {
                parts.add(new Part(stream, hasKeys ? NewEvent.withKeys(own) : own));
            }
        });
        if (parts.isEmpty()) {
            throw new IllegalArgumentException("nothing to append");
        }
    }

    /** Opens the parts that a token with more rights may store, if there are any and {@code hasOtherToken} agrees. */
    boolean reopenForbidden(BooleanSupplier hasOtherToken) {
        List<Part> forbidden = parts.stream()
                .filter(part -> !part.isOpen() && !part.inDoubt && part.failure != null && part.failure.status() == 403)
                .toList();
        boolean reopens = !forbidden.isEmpty() && hasOtherToken.getAsBoolean();
        if (reopens) {
            forbidden.forEach(part -> part.failure = null);
        }
        return reopens;
    }

    long bytes() {
        return parts.stream().mapToLong(part -> part.lines.length).sum();
    }

    /**
     * Sends the parts that are neither stored nor refused for good.
     *
     * @param post sends a body, and returns that of a successful response
     * @return these parts; throws if any has failed
     */
    ManyParts tryOpen(UnaryOperator<byte[]> post) {
        List<Part> open = parts.stream().filter(Part::isOpen).toList();
        ByteArrayOutputStream body = new ByteArrayOutputStream(
                open.stream().mapToInt(part -> part.lines.length).sum());
        open.forEach(part -> body.writeBytes(part.lines));
        try {
            byte[] response = post.apply(body.toByteArray());
            return TidemarkException.parsing(
                    "the server's answer isn't an acknowledgement",
                    () -> recordOutcomes(open, JsonFields.of(response).array("streams")));
        } catch (TidemarkException e) {
            String outcomes = e.field("streams");
            if (outcomes != null) {
                var unused = TidemarkException.parsing(
                        "the server's answer isn't Tidemark's",
                        () -> recordOutcomes(open, JsonFields.elements(outcomes.getBytes(StandardCharsets.UTF_8))));
                throw e;
            }
            TidemarkException all = withEvent(e, open);
            open.forEach(part -> part.failed(all));
            throw all;
        }
    }

    /** Adds to the error which event is on the refused line, because the caller passed events and knows no line numbers. */
    private static TidemarkException withEvent(TidemarkException e, List<Part> sent) {
        String line = String.valueOf(e.field("line"));
        int index = line.matches("\\d{1,9}") ? Integer.parseInt(line) - 1 : -1;
        for (Part part : sent) {
            if (index >= 0 && index < part.count) {
                return e.with(Stored.NO, "; that line is the event at index " + index + " for '" + part.stream + "'");
            }
            index -= part.count;
        }
        return e;
    }

    private ManyParts recordOutcomes(List<Part> sent, List<byte[]> outcomes) {
        if (outcomes.size() != sent.size()) {
            throw new JsonFields.Malformed("it has " + outcomes.size() + " streams instead of " + sent.size());
        }
        for (int i = 0; i < sent.size(); i++) {
            JsonFields outcome = JsonFields.of(outcomes.get(i));
            byte[] problem = outcome.raw("problem");
            if (problem == null) {
                sent.get(i).appended = Appended.of(outcome);
            } else {
                sent.get(i)
                        .failed(TidemarkException.ofResponse(
                                (int) JsonFields.of(problem).number("status", 0), 0, problem));
            }
        }
        return this;
    }

    /** Returns the acknowledgements after a successful try. Throws if the server refused a part in an earlier try. */
    Map<String, Appended> result() {
        for (Part part : parts) {
            if (part.appended == null) {
                throw failure(Objects.requireNonNull(part.failure));
            }
        }
        return appended();
    }

    private Map<String, Appended> appended() {
        Map<String, Appended> appended = new LinkedHashMap<>();
        for (Part part : parts) {
            if (part.appended != null) {
                appended.put(part.stream, part.appended);
            }
        }
        return Collections.unmodifiableMap(appended);
    }

    /** Builds the failure of the whole call. {@code last} is the failure that ended the tries, and is used for parts without a failure of their own. */
    TidemarkException failure(TidemarkException last) {
        Map<String, TidemarkException> failed = new LinkedHashMap<>();
        for (Part part : parts) {
            if (part.appended == null) {
                boolean inDoubt =
                        part.inDoubt || (part.isOpen() && last.type().equals(TidemarkException.NOT_UNDERSTOOD));
                failed.put(
                        part.stream,
                        Objects.requireNonNullElse(part.failure, last).with(inDoubt ? Stored.UNKNOWN : Stored.NO, ""));
            }
        }
        TidemarkException cause = last.type().equals(TidemarkException.INTERRUPTED) || failed.isEmpty()
                ? last
                : failed.values().iterator().next();
        return cause.ofStreams(Collections.unmodifiableMap(failed), appended());
    }
}
