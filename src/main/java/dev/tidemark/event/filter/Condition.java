package dev.tidemark.event.filter;

/** A filter, or a part of one that is true or false. Immutable. */
interface Condition {
    boolean holds(Payload payload);

    /** The side of a condition that depends on the payload. The value is valid until the payload is asked for another. */
    interface Operand {
        Value in(Payload payload);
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
        return payload -> (operand.in(payload).compare(literal) & comparison.results) != 0;
    }

    static Condition startsWith(Operand operand, Value literal) {
        return payload -> operand.in(payload).startsWith(literal);
    }

    static Condition contains(Operand operand, Value literal) {
        TextSearch search = literal.search();
        return payload -> operand.in(payload).contains(literal, search);
    }
}
