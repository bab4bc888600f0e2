package io.synap.logs.parse;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.synap.protocol.text.TextEncoding;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.Charset;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.zip.GZIPOutputStream;
import java.util.zip.ZipException;
import org.junit.jupiter.api.Test;

class LogFileReaderTest {
    private static final String A = json("{'time':'2026-03-01T10:00:00Z','message':'grün ]}'}");
    private static final String B = json("{'time':'2026-03-01T10:00:01Z','message':'b'}");

    private static String json(String text) {
        return text.replace('\'', '"');
    }

    private static List<String> read(String file) throws IOException {
        return read(file.getBytes(UTF_8));
    }

    private static List<String> read(byte[] file) throws IOException {
        LogFileReader reader = new LogFileReader(new ByteArrayInputStream(file));
        List<String> lines = new ArrayList<>();
        for (String line = reader.next(); line != null; line = reader.next()) {
            lines.add(line);
        }
        if (reader.cutLines() > 0) {
            lines.add(reader.cutLines() + " cut");
        }
        return lines;
    }

    @Test
    void sameEntriesAreReadFromJsonAndCsvFilesInAnyCharacterEncoding() throws IOException {
        List<String> files = new ArrayList<>();
        for (String shape : List.of(
                "[<,>]",
                "[\r\n<\r\n, >\r\n",
                "[<]\n[>]",
                "<>",
                "<,>",
                "{'Records':[<,>]}",
                "{'Records':[<]}\n{'Records':[>]}",
                "{'data':{'rows':[<,>]}}",
                "{'events':[<],'more':[>]}")) {
            String file = json(shape).replace("<", A).replace(">", B);
            files.addAll(List.of(file, file.replace("{", "{\n  ").replace("\":", "\": ")));
        }
        for (String separator : List.of(",", ";", "\t", "|")) {
            String file =
                    "time,message\n2026-03-01T10:00:00Z,grün ]}\n\n,\ntime,message\n\"2026-03-01T10:00:01Z\", \"b\"";
            files.add(file.replace(",", separator));
            files.add(("sep=,\n" + file).replace(",", separator).replace("\n", "\r\n"));
        }
        for (String file : files) {
            for (String charset : List.of("UTF-8", "UTF-16", "UTF-16LE", "x-UTF-16LE-BOM", "windows-1252")) {
                InputStream encoded = new ByteArrayInputStream(file.getBytes(Charset.forName(charset)));
                assertThat(read(TextEncoding.named(charset).toUtf8(encoded).readAllBytes()))
                        .as("%s in %s", file, charset)
                        .containsExactly(A, B);
            }
            assertThat(read("\uFEFF" + file)).as(file).containsExactly(A, B);
        }
    }

    @Test
    void otherFieldsOfAWrapperBecomeEntries() throws IOException {
        Map<String, String> entriesByShape = Map.of(
                "{'logGroup':'a b','logEvents':[<,>]}", "{'logGroup':'a b'} < >",
                "{'took':3,'tags':[{'a':'['}],'data':{'rows':[<,>]},'next':'x'}",
                        "{'took':3,'tags':[{'a':'['}],'data':{}} < > {'next':'x'}",
                "{'hits':{'total':2,'hits':[<,>],'max':1},'ok':true}",
                        "{'hits':{'total':2}} < > {'wrapper':{'max':1},'ok':true}",
                "{'events':[<],'page':2,'more':[>]}", "< {'page':2} >");
        for (Map.Entry<String, String> each : entriesByShape.entrySet()) {
            String file = json(each.getKey()).replace("<", A).replace(">", B);
            for (String layout : List.of(file, file.replace("{", "{\n  "))) {
                assertThat(String.join(" ", read(layout)))
                        .isEqualTo(json(each.getValue()).replace("<", A).replace(">", B));
            }
        }
    }

    @Test
    void longFieldOfAWrapperIsKeptInParts() throws IOException {
        String value = "ü".repeat(700_000);

        List<String> lines = read("{\"Records\":[" + A + "],\"note\":\"" + value + "\",\"more\":[" + B + "]}");

        assertThat(lines).startsWith(A).endsWith(B);
        assertThat(String.join("", lines).contains(value)).isTrue();
    }

    @Test
    void plainLogsAreNotMisdetectedAsCsvOrJsonExports() throws IOException {
        for (String file : List.of(
                A + "\n" + B,
                "[2026-03-01 10:00:00] a\n[main] b",
                "sent, message",
                "date, amount, tax\nare missing",
                "[{main}] a\n  b",
                json("['a','b']\n['c']"),
                json("{\n 'port': 1\n}\nstarted\n\tat Shop"),
                json("{'msg':'sent','events':[") + A + "]}",
                json("{'events':[{'a':1}],'level':'info'}"),
                json("{'user':'ann','items':[{'sku':1}]}"),
                json("{'user':'ann','events':[{'id':1}]}\n{'user':'bob','events':[{'id':2}]}"),
                "Starting, please wait\n2026-03-01 10:00:00,123 INFO a",
                "INFO|main|message\nWARN|main|b",
                "2026-03-01 10:00:00,INFO,a\n2026-03-01 10:00:01,INFO,b",
                "INFO: columns are\ntime,message\n1,2",
                "Mar  1 10:00:00 h a, time, b\nc")) {
            assertThat(read(file)).isEqualTo(file.lines().toList());
        }
    }

    @Test
    void parsesCsvCellsWithQuotesDelimitersAndNewlines() throws IOException {
        assertThat(read(json("Report\n"
                        + "Date,Time,Message\n"
                        + "2026-03-01,10:00:00,'a ''b'', c\r\n"
                        + "\tat D'\n"
                        + "2026-03-01,10:00:01,e, f\n")))
                .containsExactly(
                        "Report",
                        json("{'Time':'2026-03-01 10:00:00','Message':'a \\'b\\', c\\n\\tat D'}"),
                        json("{'Time':'2026-03-01 10:00:01','Message':'e, f'}"));
        assertThat(read("Zeit;Stufe;Meldung\n01.03.2026 10:00:00;E;1,5"))
                .containsExactly(json("{'Zeit':'01.03.2026 10:00:00','Stufe':'E','Meldung':'1,5'}"));
        assertThat(read("When,,What\ntime,level,message\n" + "2026-03-01T10:00:01Z,,b\n".repeat(5)))
                .endsWith(B);
        assertThat(read("Level,Date and Time\nError,3/1/2026 10:00:00 AM,a"))
                .containsExactly(json("{'Level':'Error','Date and Time':'3/1/2026 10:00:00 AM','message':'a'}"));
    }

    @Test
    void malformedJsonOrCsvEntryIsKeptAsRawTextAndLaterEntriesAreStillParsed() throws IOException {
        for (String broken : List.of(json("{'message':'no end"), json("{'a':1,"), json("{'a':'b'c'},"))) {
            assertThat(read("{\"events\":[" + A + ",\n" + broken + "\n" + B + "]}"))
                    .containsExactly(A, broken, B);
        }
        assertThat(read(json("level,msg\nwarn,'no end\ninfo,b\ninfo,'c\nd'")))
                .containsExactly(
                        "warn,\"no end", json("{'level':'info','msg':'b'}"), json("{'level':'info','msg':'c\\nd'}"));
        assertThat(read("[" + A + ",{\"message\":\"ha")).containsExactly(A, "{\"message\":\"ha\"", "1 cut");
    }

    @Test
    void longEntryIsShortenedAndThenReturnedWhole() throws IOException {
        String start = "{\"message\":\"" + "€".repeat(70_000);
        String longEntry = start + "\",\"level\":\"warn\"}";
        String hugeEntry = start + "\\\"]😀".repeat(300_000) + "\"}";

        List<String> lines = read("[" + longEntry + "," + hugeEntry + "," + B + "]");

        assertThat(lines.getFirst())
                .hasSizeLessThan(LogLineReader.LINE_BYTES_MAX)
                .endsWith("€\",\"level\":\"warn\"}");
        assertThat(lines.get(1)).isEqualTo(longEntry);
        assertThat(String.join("", lines.subList(3, lines.size() - 1))).isEqualTo(hugeEntry);
        assertThat(lines).endsWith(B);
    }

    @Test
    void readsEntriesAcrossBufferBoundaries() throws IOException {
        String error = json("{'time':'2026-03-01 10:00:00','level':'ERROR'}");
        assertThat(read("{\"data\":[" + (error + ",").repeat(9_999) + error + "]}"))
                .hasSize(10_000);
        assertThat(read("{\"Records\":[" + (A + ",").repeat(9_999) + A + "]}"))
                .hasSize(10_000)
                .containsOnly(A);
        assertThat(read("level,msg\r\n" + "info,\"a\r\n\"\"b\"\"\"\r\n".repeat(30_000)))
                .hasSize(30_000)
                .containsOnly(json("{'level':'info','msg':'a\\n\\'b\\''}"));
    }

    @Test
    void entryAfterRandomlyCorruptedJsonOrCsvIsStillRead() throws IOException {
        long seed = Long.getLong("synap.seed", 1);
        Random random = new Random(seed);
        for (int round = 0; round < 3_000; round++) {
            StringBuilder damage = new StringBuilder();
            random.ints(random.nextInt(12), 0, 10).forEach(each -> damage.append("{}[]\",:\\\na".charAt(each)));
            for (String file : List.of(
                    "[" + A + ",{" + damage + "\n" + B + "]", "time,message\n" + damage + "\n2026-03-01T10:00:01Z,b")) {
                assertThat(String.join("\n", read(file)))
                        .as("seed %d: %s", seed, file)
                        .contains("10:00:01Z");
            }
        }
    }

    @Test
    void damagedSecondGzipMemberIsAnError() throws IOException {
        ByteArrayOutputStream member = new ByteArrayOutputStream();
        try (GZIPOutputStream out = new GZIPOutputStream(member)) {
            out.write("first\n".getBytes(UTF_8));
        }
        byte[] file = Arrays.copyOf(member.toByteArray(), 2 * member.size());
        System.arraycopy(file, 0, file, member.size(), member.size());
        assertThat(read(file)).containsExactly("first", "first");

        file[member.size() + 1]++;
        assertThatThrownBy(() -> read(file)).isInstanceOf(ZipException.class);
    }
}
