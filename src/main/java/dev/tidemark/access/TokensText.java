package dev.tidemark.access;

import java.io.StringReader;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.yaml.snakeyaml.DumperOptions.FlowStyle;
import org.yaml.snakeyaml.LoaderOptions;
import org.yaml.snakeyaml.Yaml;
import org.yaml.snakeyaml.constructor.SafeConstructor;
import org.yaml.snakeyaml.error.MarkedYAMLException;
import org.yaml.snakeyaml.error.YAMLException;
import org.yaml.snakeyaml.nodes.MappingNode;
import org.yaml.snakeyaml.nodes.Node;
import org.yaml.snakeyaml.nodes.NodeTuple;
import org.yaml.snakeyaml.nodes.ScalarNode;
import org.yaml.snakeyaml.nodes.Tag;

/**
 * The text of a tokens file, cut into its entries. The text is read as YAML. If it isn't valid as a whole, each entry is read by itself, so
 * that one mistake locks nobody else out. An edit changes only the characters of one entry.
 */
final class TokensText {
    private static final int ALIASES_MAX = 10_000;
    private static final Pattern LINE = Pattern.compile("[^\r\n]*+(?:\r\n|\r|\n)|[^\r\n]++");
    private static final Pattern LINE_END = Pattern.compile("\r\n|\r|\n");
    private static final Pattern NAME = Pattern.compile("\\uFEFF?([ \t]*+)[\"']?([^\\s#:\"'{]++)[\"']?[ \t]*+:");
    /** Matches the text after a name if that text is the fields of a token, in braces or on the next line. */
    private static final Pattern FIELDS_FOLLOW =
            Pattern.compile("[\\s{\"']*+(?:" + String.join("|", Tokens.FIELDS) + ")[\"']?[ \t]*+:");

    private static final Pattern NO_CONTENT = Pattern.compile("\\s*+(?:#|$)");
    private static final Pattern NO_ENTRY = Pattern.compile("\\uFEFF?(?:#|---|\\.\\.\\.|\\{}|\\s*+$)");

    /**
     * An entry and its position in the text.
     *
     * @param value null if the entry isn't valid YAML
     * @param fault says why it isn't; else empty
     */
    record Span(String name, int from, int to, @Nullable Node value, String fault) {}

    private final String text;
    private final List<Span> spans = new ArrayList<>();
    private final List<Integer> strayLines = new ArrayList<>();
    /** Index of the brace that closes a file in the style of JSON; -1 for a file of lines. */
    private int brace = -1;

    // YAML counts code points. These two fields convert rising counts of code points to indexes.
    private int point;
    private int index;

    TokensText(String text) {
        this.text = text;
        if (!cutAsYaml()) {
            spans.clear();
            brace = -1;
            cutByLines();
        }
    }

    List<Span> spans() {
        return spans;
    }

    /** Numbers of the lines that belong to no entry. */
    List<Integer> strayLines() {
        return strayLines;
    }

    boolean has(String name) {
        return spans.stream().anyMatch(span -> span.name.equals(name));
    }

    // ---- a valid file

    private static Yaml yaml() {
        LoaderOptions options = new LoaderOptions();
        options.setCodePointLimit(Integer.MAX_VALUE); // The file's size is limited.
        options.setMaxAliasesForCollections(ALIASES_MAX);
        return new Yaml(new SafeConstructor(options));
    }

    private boolean cutAsYaml() {
        try {
            for (Node root : yaml().composeAll(new StringReader(text))) {
                if (!(root instanceof MappingNode entries
                        ? cut(entries)
                        : root.getTag().equals(Tag.NULL))) {
                    return false;
                }
            }
            return true;
        } catch (YAMLException e) {
            return false;
        }
    }

    private boolean cut(MappingNode root) {
        List<NodeTuple> entries = root.getValue();
        boolean inBraces = root.getFlowStyle() == FlowStyle.FLOW;
        for (int i = 0; i < entries.size(); i++) {
            if (!(entries.get(i).getKeyNode() instanceof ScalarNode name)
                    || name.getStartMark().getIndex() < point
                    || name.getValue().startsWith("\uFEFF")
                    || (Tokens.FIELDS.contains(name.getValue())
                            && !(entries.get(i).getValueNode() instanceof MappingNode))) {
                return false;
            }
            int from = indexOf(name.getStartMark().getIndex());
            int next = i + 1 < entries.size()
                    ? entries.get(i + 1).getKeyNode().getStartMark().getIndex()
                    : root.getEndMark().getIndex() - (inBraces ? 1 : 0);
            int to = indexOf(Math.max(point, next));
            Node value = entries.get(i).getValueNode();
            spans.add(
                    inBraces
                            ? new Span(name.getValue(), from, to, value, "")
                            : new Span(name.getValue(), lineStart(from), contentEnd(from, to), value, ""));
        }
        brace = inBraces ? indexOf(root.getEndMark().getIndex() - 1) : -1;
        return true;
    }

    private int indexOf(int laterPoint) {
        index = text.offsetByCodePoints(index, laterPoint - point);
        point = laterPoint;
        return index;
    }

    private int lineStart(int at) {
        int start = at;
        while (start > 0 && text.charAt(start - 1) == ' ') {
            start--;
        }
        return start;
    }

    /** The end of the last line that is no comment and not blank. */
    private int contentEnd(int from, int to) {
        int end = from;
        for (Matcher line = LINE.matcher(text).region(from, to); line.find(); ) {
            end = NO_CONTENT.matcher(line.group()).lookingAt() ? end : line.end();
        }
        return end;
    }

    // ---- a file with a mistake

    /**
     * Splits an invalid file into entries. An entry continues over the lines that are indented further, except those
     * that plainly begin another entry.
     */
    private void cutByLines() {
        Matcher open = null;
        int from = 0;
        int fromLine = 0;
        int number = 0;
        for (Matcher line = LINE.matcher(text); line.find(); ) {
            number++;
            String words = line.group();
            Matcher name = NAME.matcher(words);
            boolean begins = name.lookingAt()
                    && (open == null
                            || name.group(1).length() <= open.group(1).length()
                            || FIELDS_FOLLOW
                                    .matcher(text)
                                    .region(line.start() + name.end(), text.length())
                                    .lookingAt());
            // A field with too little indentation makes its entry invalid. Without that field, the token might never
            // expire.
            boolean isField = begins && open != null && isField(name, line.start());
            boolean goesOn = open != null
                    && (isField || (!begins && " \t}]-".indexOf(words.charAt(0)) >= 0 && !words.startsWith("---")));
            if (goesOn || NO_CONTENT.matcher(words).lookingAt()) {
                continue;
            }
            if (open != null) {
                spans.add(alone(open.group(2), from, contentEnd(from, line.start()), fromLine));
            }
            open = begins ? name : null;
            from = line.start() + (words.startsWith("\uFEFF") ? 1 : 0);
            fromLine = number;
            if (!begins && !NO_ENTRY.matcher(words).lookingAt()) {
                strayLines.add(number);
            }
        }
        if (open != null) {
            spans.add(alone(open.group(2), from, contentEnd(from, text.length()), fromLine));
        }
    }

    /** True for {@code read: [a]}, but not for a token that is named read. */
    private boolean isField(Matcher name, int lineStart) {
        return Tokens.FIELDS.contains(name.group(2))
                && !FIELDS_FOLLOW
                        .matcher(text)
                        .region(lineStart + name.end(), text.length())
                        .lookingAt();
    }

    private Span alone(String name, int from, int to, int line) {
        String fault = "its lines aren't indented alike";
        try {
            if (yaml().compose(new StringReader(text.substring(from, to))) instanceof MappingNode entry
                    && entry.getValue().size() == 1) {
                return new Span(name, from, to, entry.getValue().get(0).getValueNode(), "");
            }
        } catch (MarkedYAMLException e) {
            fault = e.getProblem()
                    + (e.getProblemMark() == null
                            ? ""
                            : " in line " + (line + e.getProblemMark().getLine()));
        } catch (YAMLException e) {
            fault = String.valueOf(e.getMessage());
        }
        return new Span(name, from, to, null, fault.replaceAll("[\\s\\p{Cntrl}]+", " "));
    }

    // ---- edits

    /** The text without the entries of that name. */
    String without(String name) {
        StringBuilder rest = new StringBuilder();
        int kept = 0;
        for (Span span : spans) {
            if (span.name.equals(name)) {
                rest.append(text, kept, span.from);
                kept = span.to;
            }
        }
        return rest.append(text, kept, text.length()).toString();
    }

    /** The text with one more entry, indented and ended like the others. */
    String with(String entry) {
        Matcher firstEnd = LINE_END.matcher(text);
        String end = firstEnd.find() ? firstEnd.group() : "\n";
        if (brace >= 0) {
            int first = spans.isEmpty() ? brace : spans.get(0).from;
            return text.substring(0, first) + entry + (spans.isEmpty() ? "" : "," + end + "  ") + text.substring(first);
        }
        String indent = "";
        if (!spans.isEmpty()) {
            Matcher last = NAME.matcher(text).region(spans.get(spans.size() - 1).from, text.length());
            indent = last.lookingAt() ? last.group(1) : "";
        }
        boolean ended = text.isEmpty() || text.endsWith("\n") || text.endsWith("\r");
        return text + (ended ? "" : end) + indent + entry + end;
    }
}
