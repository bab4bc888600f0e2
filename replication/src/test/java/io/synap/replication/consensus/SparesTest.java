package io.synap.replication.consensus;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

/** The spares that a leader lists. */
final class SparesTest {
    private final Spares spares = new Spares();

    private static Spare spare(String member) {
        return new Spare(Member.parse(member), true, 2, new Setup("1.2.3", 4, 3, Map.of("limits.a", "[x y, z]")));
    }

    private static long at(int seconds) {
        return TimeUnit.SECONDS.toNanos(seconds);
    }

    @Test
    void anotherServerReadsThem() {
        List<Spare> two = List.of(spare("a@host:1"), spare("b@[::1]:2"));
        assertThat(Spare.parse(Spare.print(two))).isEqualTo(two);
        assertThat(Spare.parse(Spare.print(List.of()))).isEmpty();
    }

    @Test
    void aSilentSpareIsShownForAMinute() {
        spares.hear(spare("a@host:1"), at(0));
        assertThat(spares.all(at(3))).extracting(Spare::answers).containsExactly(true);
        assertThat(spares.all(at(4))).extracting(Spare::answers).containsExactly(false);
        assertThat(spares.all(at(61))).isEmpty();
    }

    @Test
    void aNameIsFreeWhenItsServerIsSilent() {
        spares.hear(spare("a@host:1"), at(0));
        spares.hear(spare("a@host:2"), at(1));
        assertThat(spares.all(at(1))).containsExactly(spare("a@host:1"));
        spares.hear(spare("a@host:2"), at(4));
        assertThat(spares.all(at(4))).containsExactly(spare("a@host:2"));
    }

    @Test
    void theListIsBounded() {
        for (int i = 0; i <= Spares.COUNT_MAX; i++) {
            spares.hear(spare("n" + i + "@host:1"), at(0));
        }
        assertThat(spares.all(at(0))).hasSize(Spares.COUNT_MAX);
    }
}
