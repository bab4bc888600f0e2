package io.synap.logs.ingest.source;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.synap.logs.store.LogSourceDefinition;
import io.synap.protocol.error.SynapException;
import java.io.IOException;
import java.net.InetAddress;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class LogUrlPollerTest {
    private static final Map<String, String> FILE =
            Map.of("last-modified", "Thu, 01 Jan 2026 00:00:00 GMT", "etag", "\"1\"");

    private final FakeLogSourceSink project = new FakeLogSourceSink();
    private final FakeLogSourceNetwork network = new FakeLogSourceNetwork();
    private LogUrlPoller poller = poller("logs.example");

    private static LogSourceDefinition source(String url) {
        return new LogSourceDefinition(
                "p", "s", "s", "http", "", 0, "", "", "", url, Map.of(), 1000, false, 1, 0, null);
    }

    private LogUrlPoller poller(String... hosts) {
        return new LogUrlPoller(
                source("http://logs.example/app.log"),
                FakeLogSourceSink.allowing(List.of(), List.of(hosts)),
                network,
                project,
                new LogSourceHeapBudget(),
                () -> false);
    }

    private void poll(String... bodies) throws IOException {
        for (String each : bodies) {
            network.body = each;
            while (poller.step() == 0) {
                assertThat(network.requests).hasSizeLessThan(20);
            }
        }
    }

    @ParameterizedTest
    @CsvSource({
        "http://LOGS.example/a, logs.example, true",
        "https://logs.example/a, logs.example:443, true",
        "http://logs.example:8080/a, logs.example:80, false",
        "http://logs.example.other.example/a, logs.example, false",
        "http://other.example/logs.example, logs.example, false",
        "http://[2001:db8::1]:81/, [2001:db8:0::1]:81, true",
        "http://[2001:db8::1]:80/, 2001:db8::1, true",
        "http://[2001:db8::1]:80/, 2001:db8::1:80, false"
    })
    void urlHostAndPortMustMatchAllowlist(String url, String entry, boolean isAllowed) {
        Throwable refusal = catchThrowable(
                () -> FakeLogSourceSink.allowing(List.of(), List.of(entry)).check(source(url)));

        assertThat(refusal == null).isEqualTo(isAllowed);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "169.254.0.9",
                "127.0.0.2",
                "0.0.0.0",
                "100.64.0.9",
                "224.0.0.9",
                "::1",
                "fe80::9",
                "fd12::9",
                "::ffff:169.254.0.9",
                "64:ff9b::a9fe:9",
                "2002:a9fe:9::"
            })
    void hostResolvingToAReservedIpAddressIsPolledOnlyIfThatAddressIsAllowlisted(String address) throws IOException {
        network.addresses = List.of(address);
        assertThatThrownBy(() -> poll("one\n")).hasMessageContaining("special address");
        assertThat(network.requests).isEmpty();

        poller = poller("logs.example", address);
        poll("one\n");

        assertThat(project.texts).containsExactly("one");
    }

    @Test
    void eachPollRevalidatesDnsAndConnectsToTheValidatedAddress() throws IOException {
        network.addresses = List.of("169.254.0.9", "10.0.0.7");
        poll("");
        network.addresses = List.of("169.254.0.9");

        assertThatThrownBy(() -> poll("")).hasMessageContaining("special address");
        assertThat(network.requests)
                .extracting(FakeLogSourceNetwork.Get::address)
                .containsExactly(InetAddress.ofLiteral("10.0.0.7"));
    }

    @Test
    void linesOverlappingThePreviousResponseAreDeduplicated() throws IOException {
        poll("a\nb\n", "a\nb\n", "a\nb\nb\nc\n", "b\nc\nd\n", "count 1", "count 12", "", "count 12");

        assertThat(project.texts).containsExactly("a", "b", "b", "c", "d", "count 1", "count 12", "count 12");
    }

    private static List<String> entries(String letters) {
        return letters.chars()
                .mapToObj(each -> "{\"msg\":\"" + (char) each + "\"}")
                .toList();
    }

    @ParameterizedTest
    @CsvSource({
        "ab ab abc bcd de, abcde",
        "ba ba cba edcb edcb fedc, bacedf",
        "jihgfedcba kjihgfedcba mlkjihgfedc, jihgfedcbakml"
    })
    void jsonEntriesSeenInThePreviousPollAreSkippedInEitherSortOrder(String responses, String expected)
            throws IOException {
        for (String each : responses.split(" ", -1)) {
            poller = poller("logs.example");
            poll("{\"took\":" + network.requests.size() + ",\"events\":" + entries(each) + "}");
        }

        assertThat(project.texts).isEqualTo(entries(expected));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void onlyNewEntriesAreIngestedWhenALargeJsonArrayGrows(boolean isFile) throws IOException {
        network.answerHeaders = isFile ? FILE : Map.of();
        List<String> all = IntStream.rangeClosed(0, 3000)
                .mapToObj(i -> "{\"msg\":\"" + i + "x".repeat(999) + "\"}")
                .toList();
        String before = all.subList(0, 3000).toString();

        poll(before, before, all.toString());

        assertThat(project.texts.size()).isEqualTo(all.size());
        assertThat(network.requests.getLast().headers().containsKey("if-none-match"))
                .isEqualTo(isFile);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void eachEntryIsIngestedOnceWhenALargeJsonArrayGrowsAtItsFront(boolean isFile) throws IOException {
        network.answerHeaders = isFile ? FILE : Map.of();
        List<String> all = IntStream.range(0, 5000)
                .mapToObj(i -> "{\"msg\":\"" + "x".repeat(999) + i + "\"}")
                .toList();

        for (int newest : new int[] {3, 2, 2, 0}) {
            network.requests.clear();
            poll(all.subList(newest, all.size()).toString());
        }

        assertThat(project.texts.size()).isEqualTo(all.size());
        assertThat(project.texts.subList(all.size() - 3, all.size()))
                .containsExactly(all.get(2), all.get(0), all.get(1));
    }

    @Test
    void csvFormatIsDetectedEvenIfTheFirstPollReturnsOnlyTheHeaderRow() throws IOException {
        poll("level,msg\n", "level,msg\nwarn,a\n");

        assertThat(project.texts).endsWith("{\"level\":\"warn\",\"msg\":\"a\"}");
    }

    @Test
    void unterminatedLastLineIsHeldUntilTheNextPoll() throws IOException {
        network.answerHeaders = FILE;
        poll("one\ntw", "one\ntwo\nthree");
        assertThat(project.texts).containsExactly("one", "two");
        assertThat(network.requests.getLast().headers()).isEmpty();

        poll("one\ntwo\nthree", "one\ntwo\nthree");

        assertThat(project.texts).containsExactly("one", "two", "three");
        assertThat(network.requests.getLast().headers()).containsEntry("if-none-match", "\"1\"");
    }

    @Test
    void largeLogIsFetchedWithHttpRangeRequestsAndFromOffsetZeroAfterRotation() throws IOException {
        String large = ("x".repeat(999) + "\n").repeat(3000);
        poll(large);
        project.next = FakeLogSourceSink.Failure.AFTER_STORING;
        assertThatThrownBy(() -> poll(large + "more\n")).isInstanceOf(SynapException.class);
        poll(large + "more\n");
        assertThat(network.requests.getLast().from()).isGreaterThan(LogUrlPoller.CHUNK_BYTES);

        poll("rotated\n");

        assertThat(project.texts).hasSize(3002).endsWith("more", "rotated");
    }
}
