package dev.tidemark.event.filter;

import dev.tidemark.event.ContentType;
import dev.tidemark.event.chunk.ByteScan;
import java.util.Arrays;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The payload that a filter is testing. One walk finds all paths of the filter, when the first one is asked for. A text payload is one string, and a binary one
 * has no value. One thread.
 */
final class Payload {
    private static final byte[] NOTHING = {};
    private static final int MISSING = -1;
    private static final MemberHead[] NO_HEADS = {};
    private static final int HEADS_MAX = 32;

    private enum Form {
        UNSEEN,
        JSON,
        TEXT,
        BINARY
    }

    private final PathTree root;
    // The offsets of each step's value, by the step's number.
    private final int[] starts;
    private final int[] ends;

    /** The heads of the members of each step's object. */
    private final MemberHead[][] heads;

    private final Value value = new Value();
    private final LooseSearch.Scratch scratch = new LooseSearch.Scratch();

    /** True once a condition has failed on a value of another type. */
    boolean incomparable;

    /** Room for a header's value. */
    private byte[] header = NOTHING;

    private String type = ContentType.JSON;
    private byte[] bytes = NOTHING;
    private int from;
    private int to;
    private Form form = Form.UNSEEN;

    Payload(PathTree root) {
        this.root = root;
        starts = new int[root.end];
        ends = new int[root.end];
        heads = new MemberHead[root.end][];
        Arrays.fill(heads, NO_HEADS);
    }

    /** See {@link Filter#firstNames}. */
    Stream<String> firstNames() {
        return root.names();
    }

    void load(String ofType, byte[] source, int start, int end) {
        type = ofType;
        bytes = source;
        from = start;
        to = end;
        incomparable = false;
        form = Form.UNSEEN;
    }

    /** Lets go of the bytes, which may be a large chunk's. */
    void unload() {
        bytes = NOTHING;
        scratch.shrink();
        value.setNothing();
    }

    /** False if no string in the payload has a text. Finding that out takes a fraction of a walk. */
    boolean mayHave(TextSearch search) {
        return form != Form.UNSEEN || search.mayBeIn(bytes, from, to);
    }

    boolean has(PathTree path) {
        Form seen = scan();
        return seen == Form.JSON ? starts[path.number] != MISSING : seen == Form.TEXT && path.number == 0;
    }

    Value at(PathTree path) {
        if (!has(path)) {
            value.setNothing();
        } else if (form == Form.TEXT) {
            value.setText(bytes, from, to);
        } else {
            value.setJson(bytes, starts[path.number], ends[path.number]);
        }
        return value;
    }

    /** The stored type, which has the event's headers. */
    String type() {
        return type;
    }

    Value missing() {
        value.setNothing();
        return value;
    }

    /** A JSON string in the {@link #type}, which is ASCII. The range includes the quotes. */
    Value stringInType(int start, int end) {
        header = header.length < end - start ? new byte[end - start] : header;
        for (int i = start; i < end; i++) {
            header[i - start] = (byte) type.charAt(i);
        }
        value.setJson(header, 0, end - start);
        return value;
    }

    /** The bytes of any payload, as a string. */
    Value text() {
        value.setText(bytes, from, to);
        return value;
    }

    /** True if a value has a text. The whole payload is searched as its bytes, whatever its type. */
    boolean hasText(PathTree path, LooseSearch search) {
        return path.number == 0 ? search.isIn(text(), scratch) : has(path) && search.isIn(at(path), scratch);
    }

    boolean hasText(HeaderOperand operand, LooseSearch search) {
        Value found = operand.in(this);
        return !found.isAbsent() && search.isIn(found, scratch);
    }

    private Form scan() {
        if (form == Form.UNSEEN) {
            if (ContentType.isJson(type)) {
                form = Form.JSON;
                int unused = walk(root, JsonBytes.next(bytes, from, to));
            } else {
                form = ContentType.isText(type) && ByteScan.isUtf8(bytes, from, to) ? Form.TEXT : Form.BINARY;
            }
        }
        return form;
    }

    /** Records the value of a step and of all steps below it. Returns the offset after the value. */
    private int walk(PathTree step, int start) {
        // If a name repeats, nothing of its earlier value counts.
        for (int i = step.number + 1; i < step.end; i++) {
            starts[i] = MISSING;
        }
        byte first = start < to ? bytes[start] : 0;
        int end;
        if (first == '{' && step.byName.length > 0) {
            end = members(step, start);
        } else if (first == '[' && step.byName.length > 0 && hasFields(step, start)) {
            pairs(step.byName, start);
            end = elements(step, start);
        } else if (first == '[' && step.byIndex.length > 0) {
            end = elements(step, start);
        } else {
            end = JsonBytes.afterValue(bytes, start, to);
        }
        starts[step.number] = start < to ? start : MISSING;
        ends[step.number] = end;
        return end;
    }

    private int members(PathTree object, int start) {
        byte[] json = bytes;
        int at = start + 1;
        for (int index = 0; ; index++) {
            MemberHead head = head(object, index);
            PathTree wanted = head.step;
            if (head.isAt(json, at, to)) {
                at = JsonBytes.next(json, at + head.length, to);
            } else {
                int name = JsonBytes.next(json, at, to);
                if (name >= to || json[name] != '"') {
                    return Math.min(to, name + 1);
                }
                int behindName = JsonBytes.afterString(json, name + 1, to);
                value.setJson(json, name, behindName);
                wanted = named(object.byName, value.bytes, value.from, value.to);
                int valueStart = JsonBytes.next(json, behindName, to);
                if (valueStart < to) {
                    head.remember(json, at, valueStart, wanted);
                }
                at = valueStart;
            }
            if (wanted == null) {
                at = JsonBytes.afterValue(json, at, to);
            } else if (wanted.end == wanted.number + 1 && at < to) {
                starts[wanted.number] = at;
                at = JsonBytes.afterValue(json, at, to);
                ends[wanted.number] = at;
            } else {
                at = walk(wanted, at);
            }
        }
    }

    /** The remembered head of an object's member. The members beyond the first ones share one. */
    private MemberHead head(PathTree object, int index) {
        MemberHead[] known = heads[object.number];
        if (index >= known.length && known.length < HEADS_MAX) {
            known = Arrays.copyOf(known, index + 1);
            known[index] = new MemberHead();
            heads[object.number] = known;
        }
        return known[Math.min(index, known.length - 1)];
    }

    private boolean hasFields(PathTree step, int start) {
        return step.number == 0 ? type.equals(ContentType.FIELDS) : FieldPairs.areCopiedAt(bytes, from, start);
    }

    /** Takes each element {@code ["name",value]} of an array as a member. */
    private void pairs(PathTree[] steps, int start) {
        int at = JsonBytes.next(bytes, start + 1, to);
        while (JsonBytes.isInside(bytes, at, to)) {
            int name = JsonBytes.next(bytes, at + 1, to);
            if (bytes[at] == '[' && name < to && bytes[name] == '"') {
                int nameEnd = JsonBytes.afterValue(bytes, name, to);
                value.setJson(bytes, name, nameEnd);
                PathTree wanted = named(steps, value.bytes, value.from, value.to);
                int second = JsonBytes.next(bytes, nameEnd, to);
                if (wanted != null && isLastElement(second)) {
                    int unused = walk(wanted, second);
                }
            }
            at = JsonBytes.next(bytes, JsonBytes.afterValue(bytes, at, to), to);
        }
    }

    private boolean isLastElement(int at) {
        return JsonBytes.isInside(bytes, at, to)
                && !JsonBytes.isInside(bytes, JsonBytes.next(bytes, JsonBytes.afterValue(bytes, at, to), to), to);
    }

    private static @Nullable PathTree named(PathTree[] steps, byte[] name, int start, int end) {
        for (PathTree step : steps) {
            int same = step.name.length == end - start ? 0 : -1;
            while (same >= 0 && same < step.name.length) {
                same = step.name[same] == name[start + same] ? same + 1 : -1;
            }
            if (same >= 0) {
                return step;
            }
        }
        return null;
    }

    private int elements(PathTree array, int start) {
        int first = JsonBytes.next(bytes, start + 1, to);
        int length = 0;
        for (int at = first; array.countsFromEnd && JsonBytes.isInside(bytes, at, to); length++) {
            at = JsonBytes.next(bytes, JsonBytes.afterValue(bytes, at, to), to);
        }
        int at = first;
        for (int index = 0; JsonBytes.isInside(bytes, at, to); index++) {
            int end = at;
            for (PathTree step : array.byIndex) {
                if (index == (step.index < 0 ? length + step.index : step.index)) {
                    end = walk(step, at);
                }
            }
            at = JsonBytes.next(bytes, end > at ? end : JsonBytes.afterValue(bytes, at, to), to);
        }
        return Math.min(to, at + 1);
    }
}
