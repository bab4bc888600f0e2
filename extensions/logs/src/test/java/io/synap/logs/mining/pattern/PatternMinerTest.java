package io.synap.logs.mining.pattern;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.logs.parse.LogEntryLevel;
import java.lang.ref.WeakReference;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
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
    void fourDistinctTokensAtOnePositionBecomeAVariable() {
        LogPattern first = add("guest ann has left");
        String id = first.id();
        LogPattern second = add("guest bob has left");
        add("guest cid has left");
        assertThat(templates()).hasSize(3);

        add("guest dan has left");
        assertThat(templates()).containsExactly("guest <*> has left");
        assertThat(second.current().id()).isEqualTo(id);
        assertThat(ended).hasSize(3).contains(second);
        assertThat(add("guest 42 has left")).isSameAs(first);
    }

    @Test
    void eightVariantsAreNeededToMergeMessagesThatDifferInTheFirstWordOrInTwoWords() {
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
    void twoWordMessagesMergeAfterSixteenVariantsAndOneWordMessagesNeverMerge() {
        addNames("removing %", 0, 15);
        assertThat(templates()).hasSize(15);
        addNames("removing %", 15, 16);
        assertThat(templates()).containsExactly("removing <*>");
        addNames("%", 0, 16);
        assertThat(templates()).hasSize(17);
    }

    @Test
    void hostnameMatchesTemplateWildcardLearnedFromAnIpAddress() {
        add("connected to 10.0.0.1 at once");
        add("connected to localhost at once");
        add("connected to LOCAL(0) at once");
        assertThat(templates()).containsExactly("connected to <*> at once");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '§', textBlock = """
        closed for user % | ann ~ bob | closed for user <*>
        src=1.1.1.1 zone=% port=7 | lan land=Peru ~ wan land=United States ~ dmz land= | src=<*> zone=<*> land=<*> port=<*>
        7,TRAFFIC,%,7,allow,7,x | lan,ssl ~ wan,dns | <*>,TRAFFIC,<*>,<*>,<*>,allow,<*>,x
        flushed, table: %, rows: 7 | users ~ orders | flushed, table: <*>, rows: <*>
        calling handler % | <function f at 0x1> ~ <bound method g of <A object>> | calling handler <<*>>
        worker % | state:idle queue:mail ~ state:busy queue:jobs | worker state:<*> queue:<*>
        GET /orders/% 200 | 7 ~ 8.json | GET /orders/<*> 2xx
        [%] cache cleared | main ~ Timer worker 7 | [<*>] cache cleared
        lease for 7 % via eth0 | (laptop) ~ | lease for <*> via eth<*>
        running query: % | SELECT a FROM b ~ DELETE FROM c WHERE d ~ COMMIT ~ UPDATE e SET f | running query: <*>
        % cache cleared | 10:00:00.123 [main] INFO c.e.Shop - ~ WARN [a b] 2026-03-01 10:00:00,1 A.java:7 - | cache cleared
        """)
    void fieldValuesWithDifferentWordCountsMapToOneTemplateWildcard(String format, String values, String template) {
        for (String value : values.split(" ~ ?", -1)) {
            add(format.replace("%", value));
        }
        assertThat(templates()).containsExactly(template);
    }

    @Test
    void firewallLogLinesAreGroupedByTheirMessageCodeRatherThanTheirText() {
        for (String line : List.of("1: Built inbound link", "1: Built outbound fast link", "2: Built inbound link")) {
            miner.add(line.substring(3), "Mar 1 10:00:00 fw %FW-6-" + line, Map.of(), LogEntryLevel.INFO);
        }
        assertThat(templates()).containsExactly("%FW-6-1: Built <*> link", "%FW-6-2: Built inbound link");
    }

    @Test
    void accessLogLinesAreGroupedByHttpMethodRouteAndStatusClass() {
        add("\"GET /orders/7?a=b HTTP/1.1\" 200 51 \"-\"");
        add("\"GET /orders/8 HTTP/2.0\" 204 - \"" + "long agent ".repeat(30) + "\"");
        add("\"GET /orders/9 HTTP/1.1\" 502 51 \"-\"");
        add("\"PUT /orders/9 HTTP/1.1\" 200 51 \"-\"");
        add("\"GET /orders/new HTTP/1.1\" 200 51 \"-\"");
        assertThat(templates())
                .containsExactly(
                        "\"GET /orders/<*>\" 2xx <*>",
                        "\"GET /orders/<*>\" 5xx <*>",
                        "\"PUT /orders/<*>\" 2xx <*>",
                        "\"GET /orders/new\" 2xx <*>");
    }

    @Test
    void httpRouteAndStatusAreAddedToTheTemplateOnlyIfTheMessageTextIsGeneric() {
        for (String message : List.of("handled request", "request has no session")) {
            for (String status : List.of("200", "204", "502")) {
                miner.add(
                        message,
                        "",
                        Map.of("req.method", "GET", "req.url", "/orders/" + status, "status", status),
                        LogEntryLevel.INFO);
            }
        }
        assertThat(templates())
                .containsExactly(
                        "handled request GET /orders/<*> 2xx",
                        "handled request GET /orders/<*> 5xx",
                        "request has no session");
    }

    @Test
    void highCardinalityPathSegmentBecomesAVariable() {
        addNames("GET /api/% 200", 0, 16);
        Random random = new Random(1);
        for (int i = 0; i < 500; i++) {
            add("GET /wiki/" + word(random) + " 200");
            add("GET /" + word(random) + "/" + word(random) + " 404");
        }
        assertThat(templates()).hasSize(18).contains("GET /api/ann 2xx", "GET /wiki/<*> 2xx", "GET /<*>/<*> 4xx");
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
    void twoMessagesDifferingOnlyInAReasonOrStateValueShareOneTemplate(String format, String one, String other) {
        String first = format.replace("%", one);
        assertThat(add(first.replace("<*>", "1")).template()).isEqualTo(first.replace("7", "<*>"));
        add(format.replace("%", other).replace("<*>", "1"));
        assertThat(templates()).containsExactly(format.replace("7", "<*>").replace("%", "<*>"));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
        the job has % | STARTED | STOPPED
        closing Box{full=%} | true | false
        job=7 queue=mail result=% | done | failed
        job=7 queue=mail class=% | EOFException | ExecutionException
        event=% user=ann took=7 | signup | purchase
        7,lan,match,%,in,tcp,7 | pass | block
        the request has failed: % | java.io.IOException: 7 | java.lang.NullPointerException: 7
        the request has failed: % | card 7 was declined | no answer from 7
        the long transfer of the file to the other server was % | resumed | cancelled
        % at 10:00:00 - done | backup | restore
        Received % from 7 | SUBSCRIBE | DISCONNECT
        the nightly backup took % | 7 s | 7 s (failed)
        THE DISK IS % | FULL | SLOW
        error: % | no such user | the disk is full
        pool(main): % | New peer found | No peer left
        the replica set: % | Starting an election | Ending an election
        the replica set: % | new peer found | no peer left
        cannot send: % 5 times | lost peer | will retry
        """)
    void messagesForDifferentEventsKeepSeparatePatterns(String format, String one, String other) {
        assertThat(add(format.replace("%", one))).isNotSameAs(add(format.replace("%", other)));
    }

    @Test
    void errorsThatBeginAlikeButStateDifferentCausesAreNotMerged() {
        List<String> texts =
                List.of("card 7 was declined", "no answer from 7", "cart 7 is empty", "disk 7 has no space left");
        texts.forEach(each -> add("the request has failed: " + each));
        assertThat(templates()).hasSameSizeAs(texts);
    }

    @Test
    void wordKnownToBeAVariableInOneTemplateIsTreatedAsAVariableInOthers() {
        addNames("mail to % sent", 0, 2);
        add("mail to nobody bounced");
        add("mail to ann bounced");
        addNames("guest % has left", 0, 5);
        addNames("report about % printed", 3, 5);
        add("mail to bob sent");
        add("mail to ann bounced");
        assertThat(templates())
                .containsExactly(
                        "mail to <*> sent",
                        "mail to nobody bounced",
                        "mail to ann bounced",
                        "guest <*> has left",
                        "report about <*> printed");
    }

    @Test
    void minerRemembersAcrossRestartWhichWordsAreVariableValues() {
        addNames("guest % has left", 0, 4);
        PatternMiner next = new PatternMiner(1 << 20, ended::add);
        miner.patterns()
                .forEach(pattern -> next.restore(pattern.hash(), pattern.tokenizedTemplate(), pattern.toStored()));
        next.add("mail to ann sent", 0);
        assertThat(next.add("mail to dan sent", 0).template()).isEqualTo("mail to <*> sent");
    }

    /** Clients store pattern IDs, so they must stay stable across versions. */
    @Test
    void patternIdIsAStableFunctionOfTheMessage() {
        assertThat(add("Listening on port 15500").id()).isEqualTo("pba61d64f2e447bd2");
    }

    @Test
    void leastRecentlyMatchedLogPatternsAreEvictedWhenTheMinerIsFull() {
        LogPattern rare = add("this happens once");
        LogPattern frequent = add("this is a frequent message");
        Random random = new Random(1);
        for (int i = 0; i < 20_000; i++) {
            add(word(random) + " " + word(random) + " " + word(random));
            assertThat(add("this is a frequent message")).isSameAs(frequent);
        }
        assertThat(miner.patterns()).hasSizeBetween(1_000, 4_000).doesNotContain(rare);
        assertThat(miner.evictedCount())
                .isEqualTo(ended.size())
                .isEqualTo(20_002 - miner.patterns().size());
        assertThat(add("this happens once").id()).isEqualTo(rare.id());
    }

    @Test
    void mergedPatternsCountTowardTheMemoryLimit() {
        List<WeakReference<LogPattern>> merged = new ArrayList<>();
        int bytesMax = 500_000;
        PatternMiner small = new PatternMiner(bytesMax, pattern -> merged.add(new WeakReference<>(pattern)));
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
    void namesDifferingOnlyInNumericSuffixShareAPatternButOtherNamesDoNot() {
        assertThat(add("vm1 is down")).isSameAs(add("vm2 is down")).isNotSameAs(add("wm is down"));
    }

    private static String word(Random random) {
        return new String(random.ints(8, 'g', 'z').toArray(), 0, 8);
    }
}
