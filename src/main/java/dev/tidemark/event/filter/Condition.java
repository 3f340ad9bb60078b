package dev.tidemark.event.filter;

import java.util.function.Predicate;

/** A filter, or a part of one that is true or false. Immutable. */
interface Condition {
    boolean holds(Payload payload);

    /** The side of a condition that depends on the payload. The value is valid until the payload is asked for another. */
    interface Operand {
        Value in(Payload payload);

        /** False if the payload's bytes say nothing about the value. */
        default boolean isInPayload() {
            return true;
        }
    }

    /** {@code number(…)} of a path or a header. */
    record NumberOperand(Operand of) implements Operand {
        @Override
        public Value in(Payload payload) {
            Value value = of.in(payload);
            value.keepNumber();
            return value;
        }

        @Override
        public boolean isInPayload() {
            return of.isInPayload();
        }
    }

    enum Comparison {
        EQUAL("==", Value.SAME),
        UNEQUAL("!=", Value.LESS | Value.GREATER | Value.UNLIKE),
        AT_MOST("<=", Value.LESS | Value.SAME),
        AT_LEAST(">=", Value.GREATER | Value.SAME),
        LESS("<", Value.LESS),
        GREATER(">", Value.GREATER);

        final String sign;
        /** The results of {@link Value#compare} for which the comparison holds. */
        private final int results;

        Comparison(String sign, int results) {
            this.sign = sign;
            this.results = results;
        }

        boolean holdsFor(Value value, Value literal) {
            return (value.compare(literal) & results) != 0;
        }

        /** The comparison that says the same when the sides are swapped. */
        Comparison mirrored() {
            return switch (this) {
                case EQUAL, UNEQUAL -> this;
                case AT_MOST -> AT_LEAST;
                case AT_LEAST -> AT_MOST;
                case LESS -> GREATER;
                case GREATER -> LESS;
            };
        }
    }

    static Condition constant(boolean holds) {
        return payload -> holds;
    }

    static Condition both(Condition first, Condition second) {
        return payload -> first.holds(payload) && second.holds(payload);
    }

    static Condition either(Condition first, Condition second) {
        return payload -> first.holds(payload) || second.holds(payload);
    }

    static Condition not(Condition condition) {
        return payload -> !condition.holds(payload);
    }

    static Condition exists(PathTree path) {
        return payload -> payload.has(path);
    }

    static Condition compare(Operand operand, Comparison comparison, Value literal) {
        Predicate<Value> test = value -> comparison.holdsFor(value, literal);
        Predicate<Value> clashes = value -> value.clashesWith(literal);
        return comparison == Comparison.EQUAL
                ? needing(literal, operand, test, clashes)
                : testing(operand, test, clashes);
    }

    static Condition startsWith(Operand operand, Value literal) {
        return needing(literal, operand, value -> value.startsWith(literal), value -> value.clashesWith(literal));
    }

    static Condition contains(Operand operand, Value literal) {
        TextSearch search = literal.search();
        return needing(
                literal,
                operand,
                value -> value.contains(literal, search),
                value -> !value.isArray() && value.clashesWith(literal));
    }

    /** @param clashes true for a value that fails the test because of its type */
    private static Condition testing(Operand operand, Predicate<Value> test, Predicate<Value> clashes) {
        return payload -> {
            Value value = operand.in(payload);
            boolean holds = test.test(value);
            payload.incomparable |= !holds && clashes.test(value);
            return holds;
        };
    }

    /**
     * Spares most payloads the walk, for a test that only holds if some string has the literal's text. The types in those payloads stay unseen, so
     * a value clashes only if it has the text too.
     */
    private static Condition needing(Value literal, Operand operand, Predicate<Value> test, Predicate<Value> clashes) {
        if (!literal.isString()) {
            return testing(operand, test, clashes);
        }
        TextSearch search = literal.search();
        Condition condition =
                testing(operand, test, clashes.and(value -> search.isIn(value.bytes, value.from, value.to)));
        return operand.isInPayload() ? payload -> payload.mayHave(search) && condition.holds(payload) : condition;
    }
}
