package io.synap.server.transport.resp;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** A valid request for each Redis command on data, and the data that the requests need. Stateless. */
public final class RespCommandSamples {
    /** The commands that create the data, one in each line. */
    public static final String DATA = """
        FLUSHALL
        QDELETE k:queue
        QDELETE k:new
        SET k:string secret EX 9000
        SET k:number 1
        PFADD k:counter secret
        HSETEX k:hash EX 9000 FIELDS 1 f secret
        RPUSH k:list secret secret
        SADD k:set secret
        GEOADD k:sorted 1 1 secret
        XADD k:room 1-1 f secret
        XADD k:room 2-1 f secret
        XGROUP CREATE k:room group 0
        XREADGROUP GROUP group first COUNT 1 STREAMS k:room >
        QCREATE k:paused
        QPAUSE k:paused
        QCREATE k:queue
        """;

    private RespCommandSamples() {}

    /** The arguments of each request, some of which are placeholders. */
    public static List<List<String>> all() throws IOException {
        List<List<String>> samples = new ArrayList<>();
        for (String line : Files.readAllLines(Path.of("src/test/resources/resp/access-samples.list"))) {
            String[] parts = line.split(" \\|", 2);
            for (String command : line.startsWith("#") ? new String[0] : parts[0].split(" ", -1)) {
                samples.add(List.of((command + parts[1]).split(" ", -1)));
            }
        }
        return samples;
    }

    /** Returns the values of the placeholders in the samples. The queue gets a dead letter, a message in flight, a ready and a delayed one. */
    public static Map<String, String> restoreData(RawRespConnection admin) throws IOException {
        Map<String, String> placeholders = new HashMap<>();
        admin.send(DATA);
        for (long left = DATA.lines().count(); left > 0; left--) {
            admin.reply();
        }
        String ids = admin.call("QMPUBLISH", "k:queue", "COUNT", "3", "secret", "secret", "secret");
        placeholders.put(
                "DEAD_ID",
                ids.lines()
                        .filter(line -> line.matches(":?\\d+"))
                        .findFirst()
                        .orElseThrow()
                        .replace(":", ""));
        admin.call("QREJECT", "k:queue", receipt(admin));
        placeholders.put("RECEIPT", receipt(admin));
        String delayed = admin.call("QPUBLISH", "k:queue", "secret", "DELAY", "900000");
        placeholders.put("DELAYED_ID", delayed.lines().toList().get(1));
        String dump = admin.call("DUMP", "k:string");
        placeholders.put("PAYLOAD", dump.substring(dump.indexOf('\n') + 1, dump.length() - 2));
        return placeholders;
    }

    private static String receipt(RawRespConnection admin) throws IOException {
        return admin.call("QRECEIVE", "k:queue", "first").lines().toList().get(3);
    }
}
