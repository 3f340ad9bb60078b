package dev.tidemark.event.filter;

import dev.tidemark.event.Headers;

/** {@code header("name")}: a string, or a missing value. Reads the stored form of the {@link Headers} in place. Immutable. */
final class HeaderOperand implements Condition.Operand {
    /** The text up to the value's opening quote. No value has it, because the quotes in values are escaped. */
    private final String member;

    /** @param name a valid name, in lower case */
    HeaderOperand(String name) {
        member = '"' + name + "\":\"";
    }

    @Override
    public boolean isInPayload() {
        return false;
    }

    @Override
    public Value in(Payload payload) {
        String type = payload.type();
        // The type's own parameters, before the headers, are any text that the writer has chosen.
        int found = type.indexOf(member, type.length() - Headers.bytes(type));
        if (found < 0) {
            return payload.missing();
        }
        int opening = found + member.length() - 1;
        int closing = opening + 1;
        while (closing < type.length() && type.charAt(closing) != '"') {
            closing += type.charAt(closing) == '\\' ? 2 : 1;
        }
        return payload.stringInType(opening, Math.min(type.length(), closing + 1));
    }
}
