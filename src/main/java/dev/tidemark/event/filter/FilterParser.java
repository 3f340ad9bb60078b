package dev.tidemark.event.filter;

import dev.tidemark.event.Headers;
import dev.tidemark.event.Limits;
import dev.tidemark.event.filter.Condition.Comparison;
import dev.tidemark.event.filter.Condition.Operand;
import dev.tidemark.event.id.Problem;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Parses one filter. The syntax is that of RFC 9535, with space allowed between all words.
 *
 * <pre>
 *  any    = all { "||" all }
 *  all    = basic { "&amp;&amp;" basic }
 *  basic  = [ "!" ] ( "(" any ")" | path | test )  |  side ( "==" | "!=" | "&lt;" | "&lt;=" | "&gt;" | "&gt;=" ) side
 *  test   = ( "contains" | "starts_with" ) "(" ( path | "text(@)" ) "," literal ")"
 *         | ( "has_text" | "has_text_any_case" ) "(" path "," string ")"
 *  side   = literal | path | "text(@)" | "number(" path ")"             one of the two sides is a literal
 *  path   = "@" { "." name | "[" ( string | index ) "]" }  |  "header(" string ")"
 * </pre>
 */
public final class FilterParser {
    private static final String EXAMPLE = "@.level == \"error\" && @.ms > 500";
    private static final String SEARCH = "contains(text(@), \"timeout\")";
    private static final String HEADER = "header(\"type\") == \"paid\"";
    private static final String ONE_VALUE =
            "a path names one value, so wildcards, slices, lists, '..' and nested filters aren't allowed";

    private final String source;
    private final FilterText text;
    private final PathTree root;

    private int conditions;
    private int depth;
    private boolean usesHeaders;
    /** The refusal of the first comparison that no header can pass; null if there is none. */
    private @Nullable Problem mistake;

    /** A part of a condition. A path has an operand too, and so has a literal. A header has an operand and a test. */
    private record Term(
            int start,
            @Nullable Operand operand,
            @Nullable PathTree path,
            @Nullable Value literal,
            @Nullable Condition test) {

        static Term ofValue(int start, Condition.Operand value) {
            return new Term(start, value, null, null, null);
        }

        static Term ofCondition(int start, Condition condition) {
            return new Term(start, null, null, null, condition);
        }
    }

    FilterParser(String source) {
        this(source, new PathTree());
    }

    /** @param root gets the paths; several parsers may share it */
    FilterParser(String source, PathTree root) {
        this(source, root, "filter", null);
    }

    private FilterParser(String source, PathTree root, String parameter, @Nullable String example) {
        this.source = source;
        this.root = root;
        text = new FilterText(source, parameter, example);
    }

    /** Parses a text that is one path or header, and adds it to a tree. */
    static Operand key(String parameter, String source, PathTree root) {
        FilterParser parser = new FilterParser(source, root, parameter, KeyPath.EXAMPLE);
        return parser.alone(parser.seesPath(), "a key is one path, which begins with '@', or one header");
    }

    /** Parses a text that is one path or {@code number(…)}, and adds it to a tree. */
    static Operand value(String parameter, String source, PathTree root) {
        FilterParser parser = new FilterParser(source, root, parameter, "@.ms or number(@.price)");
        return parser.alone(
                parser.text.sees("@") || parser.text.sees("number("),
                "a value is one path, which begins with '@', or number(…) of a path or a header");
    }

    private Operand alone(boolean beginsRight, String rule) {
        checkCharacters();
        Operand operand = beginsRight ? term(false).operand : null;
        text.skipSpace();
        if (operand == null || !text.isAtEnd()) {
            throw text.wrong(rule, EXAMPLE);
        }
        root.numberFrom(0);
        return operand;
    }

    /** Like {@link #filter}, but also refuses the mistakes that stored filters may have. */
    Filter newFilter() {
        Filter filter = filter();
        if (mistake != null) {
            throw mistake;
        }
        return filter;
    }

    Filter filter() {
        checkCharacters();
        Condition condition = any();
        text.skipSpace();
        if (!text.isAtEnd()) {
            throw text.peek() == ')' ? text.wrong("the bracket closes nothing", "(@.a || @.b) && @.c") : unexpected();
        }
        root.numberFrom(0);
        return new Filter(source, condition, root, usesHeaders);
    }

    private void checkCharacters() {
        int bytes = 0;
        for (int i = 0; i < source.length(); i = source.offsetByCodePoints(i, 1)) {
            int point = source.codePointAt(i);
            if (point >= Character.MIN_SURROGATE && point <= Character.MAX_SURROGATE) {
                throw text.wrong(i, "this is half of a surrogate pair, and no character", EXAMPLE);
            }
            bytes += point < 0x80 ? 1 : point < 0x800 ? 2 : point < 0x10000 ? 3 : 4;
            if (bytes > Limits.FILTER_BYTES_MAX) {
                throw text.wrong(i, "a filter has at most " + Limits.FILTER_BYTES_MAX + " bytes", EXAMPLE);
            }
        }
    }

    /** The error for unexpected text after a whole condition. */
    private Problem unexpected() {
        return switch (text.peek()) {
            case '=' -> text.wrong("equality is '==', and there are no regular expressions", EXAMPLE);
            case '-' ->
                text.wrong("a name with other signs than '_' stands in brackets and quotes", "@['user-id'] == 7");
            case '(' -> text.wrong("a function stands before its path", "contains(@.origin, \"SF\")");
            case 'i' -> text.wrong("there is no 'in'; conditions are joined by '&&' and '||'", "@.a == 1 || @.a == 2");
            default -> text.wrong("a condition is followed by '&&', '||' or the end", EXAMPLE);
        };
    }

    // ---- conditions

    private Condition any() {
        Condition any = all();
        while (text.takes("||")) {
            any = Condition.either(any, all());
        }
        return any;
    }

    private Condition all() {
        Condition all = basic();
        while (text.takes("&&")) {
            all = Condition.both(all, basic());
        }
        return all;
    }

    private Condition basic() {
        boolean negated = text.takes("!");
        Condition condition = text.sees("(") ? bracketed() : single(negated);
        return negated ? Condition.not(condition) : condition;
    }

    private Condition bracketed() {
        if (++depth > Limits.FILTER_DEPTH_MAX) {
            throw text.wrong("brackets have at most " + Limits.FILTER_DEPTH_MAX + " levels", "(@.a || @.b) && @.c");
        }
        text.at++;
        Condition inner = any();
        if (!text.takes(")")) {
            throw text.isAtEnd() ? text.wrong("a bracket isn't closed", "(@.a || @.b) && @.c") : unexpected();
        }
        depth--;
        return inner;
    }

    private Condition single(boolean negated) {
        if (++conditions > Limits.FILTER_CONDITIONS_MAX) {
            throw text.wrong("a filter has at most " + Limits.FILTER_CONDITIONS_MAX + " conditions", EXAMPLE);
        }
        Term left = term(false);
        for (Comparison comparison : Comparison.values()) {
            if (text.takes(comparison.sign)) {
                if (negated) {
                    throw text.wrong(left.start, "a comparison behind '!' needs brackets", "!(@.level == \"info\")");
                }
                return comparison(left, comparison, term(true));
            }
        }
        if (left.path != null) {
            return Condition.exists(left.path);
        }
        if (left.test == null) {
            throw text.peek() == '='
                    ? unexpected()
                    : text.wrong(
                            left.start,
                            "a value alone is no condition; compare it, or search for it",
                            "number(@.sum) >= 100 || " + SEARCH);
        }
        return left.test;
    }

    private Condition comparison(Term left, Comparison comparison, Term right) {
        if (left.operand == null || right.operand == null) {
            throw text.wrong(
                    left.operand == null ? left.start : right.start,
                    "this function is a condition, and can't be compared",
                    "!" + SEARCH);
        }
        if (left.literal != null && right.literal != null) {
            return Condition.constant(comparison.holdsFor(left.literal, right.literal));
        }
        Value literal = right.literal == null ? left.literal : right.literal;
        boolean hasHeader = left.operand instanceof HeaderOperand || right.operand instanceof HeaderOperand;
        if (mistake == null
                && hasHeader
                && literal != null
                && Value.ofText(new byte[0]).clashesWith(literal)) {
            mistake = text.wrong(
                    left.start,
                    "a header is always a string; compare it with one, or read it with number(header(…))",
                    "number(header(\"priority\")) > 2");
        }
        if (right.literal != null) {
            return Condition.compare(left.operand, comparison, right.literal);
        }
        if (left.literal != null) {
            return Condition.compare(right.operand, comparison.mirrored(), left.literal);
        }
        throw text.wrong(
                right.start,
                "two paths can't be compared; one side is a string, a number, true, false or null",
                EXAMPLE);
    }

    // ---- terms

    /** @param literalIsLikely true where a bare word is probably a string without its quotes */
    private Term term(boolean literalIsLikely) {
        text.skipSpace();
        int start = text.at;
        if (text.peek() == '@') {
            PathTree path = path();
            return new Term(start, payload -> payload.at(path), path, null, null);
        }
        if (text.seesString()) {
            return literal(start, Value.ofText(text.string()));
        }
        if (text.seesNumber()) {
            return literal(start, Value.ofJson(text.number()));
        }
        if (text.peek() == '=') {
            throw unexpected();
        }
        if ("“”„‘’".indexOf(text.peek()) >= 0) {
            throw text.wrong("a string stands in straight quotes, not in typographic ones", EXAMPLE);
        }
        String word = text.name();
        if (text.peek() == '(' && !word.isEmpty()) {
            text.at++;
            return function(start, word);
        }
        if (List.of("true", "false", "null").contains(word)) {
            return literal(start, Value.ofJson(word.getBytes(StandardCharsets.US_ASCII)));
        }
        if (!word.isEmpty() && !word.equalsIgnoreCase("not") && text.sees("(")) {
            throw text.wrong(start, "no space may stand between a function's name and its bracket", SEARCH);
        }
        throw literalIsLikely && text.peek() != '$'
                ? text.wrong(start, "a string in quotes, a number, true, false or null must stand here", EXAMPLE)
                : text.wrong(
                        start,
                        "a condition begins with '@', which is the payload, or with '!', '(' or a function",
                        "@.level == \"error\" || " + SEARCH);
    }

    private static Term literal(int start, Value literal) {
        return new Term(start, payload -> literal, null, literal, null);
    }

    private Term function(int start, String name) {
        Term call = switch (name) {
            case "header" -> header(start);
            case "text" -> Term.ofValue(start, rawText());
            case "number" -> Term.ofValue(start, number());
            case "contains", "starts_with" -> Term.ofCondition(start, search(name));
            case "has_text", "has_text_any_case" -> Term.ofCondition(start, hasText(name));
            default ->
                throw text.wrong(
                        start,
                        "the functions are contains, has_text, has_text_any_case, starts_with, number, text and header",
                        SEARCH);
        };
        if (!text.takes(")")) {
            throw text.wrong("')' must end " + name + " here", "number(@.sum) >= 100 || " + SEARCH);
        }
        return call;
    }

    private Term header(int start) {
        usesHeaders = true;
        HeaderOperand header = new HeaderOperand(headerName());
        return new Term(
                start, header, null, null, payload -> !header.in(payload).isAbsent());
    }

    private String headerName() {
        text.skipSpace();
        if (!text.seesString()) {
            throw text.wrong("header takes a name in quotes", HEADER);
        }
        int start = text.at;
        String written = new String(text.string(), StandardCharsets.UTF_8);
        try {
            return Headers.name(written);
        } catch (Problem noName) {
            throw text.wrong(start, noName.detail(), HEADER).causedBy(noName);
        }
    }

    private Operand rawText() {
        if (!text.takes("@") || text.sees(".") || text.sees("[")) {
            throw text.wrong("text takes only '@', the whole payload", SEARCH);
        }
        return Payload::text;
    }

    private Operand number() {
        Operand path = seesPath() ? term(false).operand : null;
        if (path == null) {
            throw text.wrong("number takes a path", "number(@.sum) >= 100");
        }
        return new Condition.NumberOperand(path);
    }

    private Condition search(String name) {
        String example = name + "(@.message, \"timeout\")";
        Operand searched = seesPath() || text.sees("text(") ? term(false).operand : null;
        if (searched == null || !text.takes(",")) {
            throw text.wrong(name + " takes a path or text(@), a comma, and what to look for", example);
        }
        text.skipSpace();
        int start = text.at;
        // No function is read here, so calls can't nest.
        Value wanted = text.name().isEmpty() || text.peek() != '(' ? literalAt(start) : null;
        boolean contains = name.equals("contains");
        if (wanted == null || !(contains || wanted.isString())) {
            throw text.wrong(
                    start, name + " looks for a string" + (contains ? ", a number, true, false or null" : ""), example);
        }
        return contains ? Condition.contains(searched, wanted) : Condition.startsWith(searched, wanted);
    }

    private Condition hasText(String name) {
        Term searched = seesPath() ? term(false) : null;
        if (searched == null || !text.takes(",") || !(text.sees("\"") || text.sees("'"))) {
            throw text.wrong(name + " takes a path, a comma, and a string", name + "(@, \"timeout\")");
        }
        LooseSearch search = new LooseSearch(Value.ofText(text.string()), name.equals("has_text_any_case"));
        if (searched.operand instanceof HeaderOperand header) {
            return payload -> payload.hasText(header, search);
        }
        PathTree path = Objects.requireNonNull(searched.path);
        return payload -> payload.hasText(path, search);
    }

    private @Nullable Value literalAt(int start) {
        text.at = start;
        return term(true).literal;
    }

    // ---- paths

    private boolean seesPath() {
        return text.sees("@") || text.sees("header(");
    }

    private PathTree path() {
        text.at++;
        PathTree path = root;
        for (int steps = 1; text.sees(".") || text.sees("["); steps++) {
            if (steps > Limits.FILTER_DEPTH_MAX) {
                throw text.wrong("a path has at most " + Limits.FILTER_DEPTH_MAX + " levels", "@.user.address.city");
            }
            boolean named = text.peek() == '.';
            text.at++;
            path = named ? named(path) : selected(path);
        }
        return path;
    }

    private PathTree named(PathTree path) {
        String name = text.name();
        if (name.isEmpty()) {
            throw text.peek() == '.' || text.peek() == '*'
                    ? text.wrong(ONE_VALUE, "contains(@.tags, \"new\")")
                    : text.wrong(
                            "a name must follow the dot, and begin with a letter or '_'", "@.user['2fa'] || @.tags[0]");
        }
        return path.step(name.getBytes(StandardCharsets.UTF_8));
    }

    private PathTree selected(PathTree path) {
        text.skipSpace();
        PathTree step =
                text.seesString() ? path.step(text.string()) : text.seesNumber() ? path.step(text.index()) : null;
        if (step != null && text.takes("]")) {
            return step;
        }
        throw "*:,?".indexOf(text.peek()) >= 0
                ? text.wrong(ONE_VALUE, "contains(@.tags, \"new\")")
                : text.wrong("square brackets hold a name in quotes or an index, and end with ']'", "@['a b'][-1]");
    }
}
