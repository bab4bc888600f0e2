package io.synap.logs.mining.file;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class FilePatternMinerTest {
    private static final long BYTES = 1 << 20;

    private static final String JAVA = """
        java.lang.IllegalStateException: closed
        \tat com.example.Pool.take(Pool.java:12)
        Caused by: java.io.IOException: reset
        \t... 3 more
        """;
    private static final String PYTHON = """
        Traceback (most recent call last):
          File "shop.py", line 3, in <module>
        KeyError: 'a'

        During handling of the above exception, another exception occurred:

        Traceback (most recent call last):
          File "shop.py", line 5, in <module>
        shop.take.<locals>.Closed
        """;
    private static final String GO = """

        goroutine 1 [running]:
        main.(*Shop).take(0xc000010000, {0x1, 0x2})
        \t/src/main.go:12 +0x1d
        created by main.main in goroutine 1
        \t/src/main.go:7 +0x25
        """;
    private static final String NODE = """
        TypeError: take is not a function
            at main (/src/shop.js:3:9) {
          code: 'E_SHOP'
        }
        """;
    private static final String NODE_WITH_CODE = """
        TypeError [ERR_INVALID_ARG_TYPE]: The "path" argument must be of type string
            at main (/src/shop.js:3:9)
        """;
    private static final String RUST = """
        stack backtrace:
           0: shop::take
                     at ./src/main.rs:3:5
        note: Some details are omitted, run with `RUST_BACKTRACE=full` for a verbose backtrace.
        """;

    /** One column of the result: 1 for the ids, 2 for the templates. */
    static List<String> column(byte[] log, int column) throws IOException {
        ByteArrayOutputStream csv = new ByteArrayOutputStream();
        FilePatternMiner.Summary summary = FilePatternMiner.mine(new ByteArrayInputStream(log), csv, BYTES);
        List<String> rows = csv.toString(UTF_8).lines().toList();
        assertThat(rows).startsWith("line,pattern_id,template").hasSize((int) summary.lines() + 1);
        for (int i = 1; i < rows.size(); i++) {
            assertThat(rows.get(i)).startsWith(i + ",p");
        }
        return rows.stream().skip(1).map(row -> row.split(",", 3)[column]).toList();
    }

    private static List<String> templates(String log) throws IOException {
        return column(log.getBytes(UTF_8), 2);
    }

    @Test
    void templateLearnedLaterInTheFileAlsoAppliesToEarlierLines() throws IOException {
        String log = "user ann left\nuser bob left\nstopping\nuser cid left\nuser dan left\n";
        assertThat(templates(log))
                .containsExactly("user <*> left", "user <*> left", "stopping", "user <*> left", "user <*> left");
        assertThat(column(log.getBytes(UTF_8), 1).stream().distinct()).hasSize(2);
    }

    @Test
    void templatesAreEscapedAgainstCsvInjection() throws IOException {
        assertThat(templates("=SUM(A) now\nsay \"x\", twice\na;b c\n\n"))
                .containsExactly("'=SUM(A) now", "\"say \"\"<*>\"\", twice\"", "\"a;b c\"", "\"a;b c\"");
    }

    @ParameterizedTest
    @ValueSource(strings = {JAVA, PYTHON, GO, NODE, NODE_WITH_CODE, RUST})
    void stackTraceLinesGetTheTemplateOfThePrecedingLogLine(String trace) throws IOException {
        List<String> templates = templates("10:00:00 ERROR order 1 failed\n" + trace + "10:00:01 INFO going on\n");
        assertThat(templates.getLast()).isEqualTo("going on");
        assertThat(templates.subList(0, templates.size() - 1))
                .hasSize((int) trace.lines().count() + 1)
                .containsOnly("order <*> failed");
    }

    @Test
    void lineStartingWithARightAlignedLevelOrNumberIsNotJoinedToThePreviousEntry() throws IOException {
        assertThat(templates(" 8 disk is full\n 9 going on\n10 the end\n"))
                .containsExactly("disk is full", "going on", "the end");
        assertThat(templates("ERROR disk is full\n INFO going on\n\tat Shop.main\n WARN the end\n"))
                .containsExactly("disk is full", "going on", "going on", "the end");
    }

    @Test
    void templatesOfJsonAndLogfmtLinesAreMinedFromTheirMessageField() throws IOException {
        assertThat(templates("""
            {"level":30,"user":{"msg":"no"},"msg":"order 1 paid"}
            time=2026-03-01T10:00:00Z note="a msg=b" msg="order 2 paid" user=ann
            {"log":"10:00:00 INFO order 3 paid\\n","stream":"stdout"}
            {"log":"{\\"message\\":\\"order 4 paid\\"}\\n"}
            {"message":"order 5 paid","cut":"her
            10:00:01 WARN order 6 paid
            """)).hasSize(6).containsOnly("order <*> paid");
        assertThat(templates("{\"method\":\"GET\",\"status\":200}")).containsExactly("method=<*> status=<*>");
    }

    @Test
    void messageIsExtractedFromJsonOrLogfmtInsideASyslogLine() throws IOException {
        assertThat(templates("""
            Mar  1 10:00:00 gate dockerd[7]: time="2026-03-01T10:00:00Z" level=info msg="container 1 started"
            Mar  1 10:00:01 gate dockerd[7]: level=info msg=stopping id=1
            Mar  1 10:00:02 gate etcd[8]: {"level":"info","msg":"elected leader"}
            """)).containsExactly("container <*> started", "stopping", "elected leader");
    }

    @Test
    void lineThatOnlyBeginsLikeLogfmtOrJsonIsTreatedAsPlainText() throws IOException {
        assertThat(templates("""
            id=1 msg=disk is full
            type=LOGIN msg=audit(17.5:9): res=success
            {"id":1} was refused
            """))
                .satisfiesExactly(
                        template -> assertThat(template).endsWith("disk is full"),
                        template -> assertThat(template).startsWith("type=LOGIN"),
                        template -> assertThat(template).contains("was refused"));
    }

    @Test
    void everyLineGetsItsTemplateEvenIfPatternsExceedTheMemoryLimit() throws IOException {
        Random random = new Random(1);
        StringBuilder log = new StringBuilder();
        for (int i = 0; i < 10_000; i++) {
            random.ints(12, 'g', 'z').forEach(log::appendCodePoint);
            log.append('\n');
        }
        assertThat(templates(log.toString())).isEqualTo(log.toString().lines().toList());
    }

    @Test
    void randomBinaryInputYieldsOneOutputRowPerLineFeed() throws IOException {
        byte[] bytes = new byte[200_000];
        new Random(1).nextBytes(bytes);
        bytes[bytes.length - 1] = '\n';
        int lineFeeds = 0;
        for (byte each : bytes) {
            lineFeeds += each == '\n' ? 1 : 0;
        }
        assertThat(column(bytes, 2)).hasSize(lineFeeds);
    }

    @Test
    void repeatedMessageGetsSamePatternIdAfterSimilarMessagesWereSeen() throws IOException {
        var ids = column("user ann left\nuser bob left\nuser ann came\nuser ann left\n".getBytes(UTF_8), 1);
        assertThat(ids.get(3)).isEqualTo(ids.get(0)).isNotEqualTo(ids.get(2));
    }

    @Test
    void similarlyWordedSuccessAndErrorLinesGetSeparateTemplates() throws IOException {
        assertThat(templates("INFO backup of volume 1 succeeded\nERROR backup of volume 2 failed\n"))
                .hasSize(2)
                .doesNotHaveDuplicates();
    }
}
