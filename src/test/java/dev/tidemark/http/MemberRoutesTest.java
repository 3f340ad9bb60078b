package dev.tidemark.http;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A request is routed to the member that its route will read. */
class MemberRoutesTest {
    @ParameterizedTest
    @ValueSource(
            strings = {"member=7", "member=%37", "member=007", "%6dember=7", "%6D%65%6Dber=0%307", "n=1&&member=7"})
    void everySpellingThatARouteTakesNamesTheSameMember(String query) {
        assertEquals(7, Parameters.of(query, List.of("n", "member")).number("member", -1, 0, 63));
        assertEquals(List.of(7), MemberRoutes.namedIn(query));
    }

    @Test
    void severalMembersHaveCommasBetween() {
        assertEquals(List.of(0, 3, 16), MemberRoutes.namedIn("member=00%2C3,016&keys=true"));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {"member", "member=", "member=%3", "member=100", "member=1,", "%=1", "remember=1", "member=+1"})
    void aWrongQueryNamesNoMember(String query) {
        assertEquals(List.of(), MemberRoutes.namedIn(query));
    }
}
