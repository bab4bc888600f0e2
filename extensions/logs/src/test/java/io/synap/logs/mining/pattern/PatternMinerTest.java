package io.synap.logs.mining.pattern;

import static org.assertj.core.api.Assertions.assertThat;

import java.lang.ref.WeakReference;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class PatternMinerTest {
    private static final List<String> NAMES =
            List.of("ann bob cid dan eve fay gus hal ivy joe kim lee max ned oli pam".split(" "));

    private final List<LogPattern> ended = new ArrayList<>();
    private final PatternMiner miner = new PatternMiner(1 << 20, ended::add);

    private LogPattern add(String message) {
        return miner.add(message, 0);
    }

    private void addNames(String format, int from, int to) {
        NAMES.subList(from, to).forEach(name -> add(format.replace("%", name)));
    }

    private List<String> templates() {
        return miner.patterns().stream().map(LogPattern::template).toList();
    }

    @Test
    void theFourthWordAtAPositionMakesItAVariable() {
        LogPattern first = add("user ann has left");
        String id = first.id();
        LogPattern second = add("user bob has left");
        add("user cid has left");
        assertThat(templates()).hasSize(3);

        add("user dan has left");
        assertThat(templates()).containsExactly("user <*> has left");
        assertThat(second.current().id()).isEqualTo(id);
        assertThat(ended).hasSize(3).contains(second);
        assertThat(add("user 42 has left")).isSameAs(first);
    }

    @Test
    void theFirstWordAndSeveralPositionsNeedEightWords() {
        for (String format : List.of("% has logged in", "copy from % to % is done")) {
            addNames(format, 0, 7);
        }
        assertThat(templates()).hasSize(14);
        for (String format : List.of("% has logged in", "copy from % to % is done")) {
            addNames(format, 7, 8);
        }
        assertThat(templates()).containsExactly("<*> has logged in", "copy from <*> to <*> is done");
    }

    @Test
    void aSingleConstantWordNeedsSixteenAndNoneNeverMerges() {
        addNames("removing %", 0, 15);
        assertThat(templates()).hasSize(15);
        addNames("removing %", 15, 16);
        assertThat(templates()).containsExactly("removing <*>");
        addNames("%", 0, 16);
        assertThat(templates()).hasSize(17);
    }

    @Test
    void aWordInThePlaceOfAVariableIsOne() {
        add("connected to 10.0.0.1 at once");
        add("connected to localhost at once");
        add("connected to LOCAL(0) at once");
        assertThat(templates()).containsExactly("connected to <*> at once");
    }

    @Test
    void wordsBeforeAVariableAnnounceOneElsewhere() {
        addNames("opened for user % today", 0, 4);
        addNames("closed for user %", 0, 2);
        assertThat(templates()).containsExactly("opened for user <*> today", "closed for user <*>");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '§', textBlock = """
        cannot open 7: % | no space left | busy
        can't bind 7 (%), retrying | Address in use | Bad address
        the request failed due to % | Out of memory | Bad address
        reading from client: % | Out of memory | Bad address
        the cluster is % again | ACTIVE | READ_ONLY
        the cluster is % again | ACTIVE | CLOSED
        closing Box{owner=%, size=<*>} | ann | bob
        """)
    void twoWordsSufficeWhereAValueIsLikely(String format, String one, String other) {
        String first = format.replace("%", one);
        assertThat(add(first.replace("<*>", "1")).template()).isEqualTo(first.replace("7", "<*>"));
        add(format.replace("%", other).replace("<*>", "1"));
        assertThat(templates()).containsExactly(format.replace("7", "<*>").replace("%", "<*>"));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
        the job has % | STARTED | STOPPED
        closing Box{full=%} | true | false
        THE DISK IS % | FULL | SLOW
        error: % | no such user | the disk is full
        pool(main): % | New peer found | No peer left
        the replica set: % | Starting an election | Ending an election
        the replica set: % | new peer found | no peer left
        cannot send: % 5 times | lost peer | will retry
        """)
    void differentEventsStayApart(String format, String one, String other) {
        assertThat(add(format.replace("%", one))).isNotSameAs(add(format.replace("%", other)));
    }

    @Test
    void valuesOfOneVariableAreValuesElsewhere() {
        addNames("mail for % sent", 0, 2);
        add("mail for nobody bounced");
        add("mail for ann bounced");
        addNames("user % has left", 0, 5);
        addNames("report of % printed", 3, 5);
        add("mail for bob sent");
        add("mail for ann bounced");
        assertThat(templates())
                .containsExactly(
                        "mail for <*> sent",
                        "mail for nobody bounced",
                        "mail for ann bounced",
                        "user <*> has left",
                        "report of <*> printed");
    }

    @Test
    void aRestoredMinerKnowsTheValues() {
        addNames("user % has left", 0, 4);
        PatternMiner next = new PatternMiner(1 << 20, ended::add);
        miner.patterns().forEach(each -> next.restore(each.hash(), each.pieces(), each.stored()));
        next.add("mail for ann sent", 0);
        assertThat(next.add("mail for dan sent", 0).template()).isEqualTo("mail for <*> sent");
    }

    /** Programs keep ids, so a later version must give the same. */
    @Test
    void anIdFollowsFromTheMessageAlone() {
        assertThat(add("Listening on port 15500").id()).isEqualTo("pba61d64f2e447bd2");
    }

    @Test
    void theLeastRecentlySeenPatternsAreEvicted() {
        LogPattern rare = add("this happens once");
        LogPattern frequent = add("this is a frequent message");
        Random random = new Random(1);
        for (int i = 0; i < 20_000; i++) {
            add(word(random) + " " + word(random) + " " + word(random));
            assertThat(add("this is a frequent message")).isSameAs(frequent);
        }
        assertThat(miner.patterns()).hasSizeBetween(1_000, 4_000).doesNotContain(rare);
        assertThat(miner.evicted())
                .isEqualTo(ended.size())
                .isEqualTo(20_002 - miner.patterns().size());
        assertThat(add("this happens once").id()).isEqualTo(rare.id());
    }

    @Test
    void mergedPatternsCountForTheMemory() {
        List<WeakReference<LogPattern>> merged = new ArrayList<>();
        int bytesMax = 500_000;
        PatternMiner small = new PatternMiner(bytesMax, each -> merged.add(new WeakReference<>(each)));
        Random random = new Random(1);
        int chars = 2_000;
        for (int i = 0; i < 70; i++) {
            String rest = (" " + word(random).repeat(12)).repeat(21);
            NAMES.subList(0, 8).forEach(name -> small.add(name + rest, 0));
        }
        System.gc();
        assertThat(merged).hasSize(70 * 7);
        assertThat(merged.stream().filter(each -> !each.refersTo(null)).count()).isLessThan(bytesMax / chars);
        assertThat(small.patterns()).hasSize(70);
    }

    @Test
    void aNameWithANumberIsNoOtherWord() {
        assertThat(add("host vm1 is down")).isSameAs(add("host vm2 is down")).isNotSameAs(add("host wm is down"));
    }

    private static String word(Random random) {
        return new String(random.ints(8, 'g', 'z').toArray(), 0, 8);
    }
}
