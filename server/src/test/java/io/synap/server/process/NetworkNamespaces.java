package io.synap.server.process;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;

/**
 * Hosts on this machine with a network between them that can lose what one sends to another. Confined to one thread.
 *
 * <p>Each host is a network namespace, and one more contains the bridge between them. This process reaches all hosts, whatever is
 * cut. The packets of a cut link go to an Ethernet address that nobody has, so both ends have to notice by themselves.
 */
public final class NetworkNamespaces implements AutoCloseable {
    /** The addresses are from 198.18.0.0/15, which is reserved for tests; each process has a network of its own there. */
    private static final int NETWORKS = 8_192;

    private static final int NETWORK_BITS = 28;
    private static final String LINK = "eth0";

    private final String name = "synap" + ProcessHandle.current().pid();
    private final String bridge = name + "-bridge";
    private final int network = (int) (ProcessHandle.current().pid() % NETWORKS) << (Integer.SIZE - NETWORK_BITS);
    private final int count;
    private final List<String> namespaces = new ArrayList<>();

    /** @throws IOException if this process may not create them, or has no program {@code ip} */
    public NetworkNamespaces(int count) throws IOException {
        this.count = count;
        try {
            create(bridge);
            ip("-n", bridge, "link", "add", LINK, "type", "bridge");
            ip("-n", bridge, "link", "set", LINK, "up");
            ip("link", "add", name, "type", "veth", "peer", "name", "clients", "netns", bridge);
            ip("-n", bridge, "link", "set", "clients", "master", LINK, "up");
            // Multicast stays among the hosts.
            ip("-n", bridge, "link", "set", "clients", "type", "bridge_slave", "mcast_flood", "off");
            ip("address", "add", address(count) + "/" + NETWORK_BITS, "dev", name);
            ip("link", "set", name, "up");
            for (int i = 0; i < count; i++) {
                add(i);
            }
            heal();
        } catch (IOException e) {
            close();
            throw e;
        }
    }

    private void create(String namespace) throws IOException {
        ip("netns", "add", namespace);
        namespaces.add(namespace);
    }

    private void add(int host) throws IOException {
        String port = "host" + host;
        create(name(host));
        ip("link", "add", LINK, "netns", name(host), "type", "veth", "peer", "name", port, "netns", bridge);
        ip("-n", bridge, "link", "set", port, "master", LINK, "up");
        ip("-n", name(host), "link", "set", LINK, "address", ethernet(host), "up");
        ip("-n", name(host), "link", "set", "lo", "up");
        ip("-n", name(host), "address", "add", address(host) + "/" + NETWORK_BITS, "dev", LINK);
    }

    private String name(int host) {
        return name + "-" + host;
    }

    private static String ethernet(int host) {
        return "02:00:00:00:00:%02x".formatted(host);
    }

    public String address(int host) {
        int last = network + host + 1;
        return "198.%d.%d.%d".formatted(18 + (last >> 16), last >> 8 & 0xff, last & 0xff);
    }

    /** What a command begins with that runs on a host. */
    public List<String> on(int host) {
        return List.of("ip", "netns", "exec", name(host));
    }

    /** Loses what one host sends to the other. */
    public void cut(int from, int to) throws IOException {
        send(from, to, "02:00:00:00:00:ff");
    }

    /** Nothing is lost any more. */
    public void heal() throws IOException {
        for (int from = 0; from < count; from++) {
            for (int to = 0; to < count; to++) {
                if (from != to) {
                    send(from, to, ethernet(to));
                }
            }
        }
    }

    /** Whether a host has TCP data whose retransmission has backed off, and can therefore arrive late. */
    public boolean isRetransmitting() {
        try {
            for (int host = 0; host < count; host++) {
                if (ip("netns", "exec", name(host), "ss", "--tcp", "--numeric", "--info")
                        .contains(" backoff:")) {
                    return true;
                }
            }
            return false;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private void send(int from, int to, String ethernet) throws IOException {
        ip("-n", name(from), "neigh", "replace", address(to), "lladdr", ethernet, "dev", LINK, "nud", "permanent");
    }

    private static String ip(String... arguments) throws IOException {
        List<String> command = new ArrayList<>(List.of("ip"));
        command.addAll(List.of(arguments));
        Process process = new ProcessBuilder(command).redirectErrorStream(true).start();
        String said = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        try {
            if (process.waitFor() != 0) {
                throw new IOException(String.join(" ", command) + ": " + said.strip());
            }
            return said;
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IOException("interrupted", e);
        }
    }

    @Override
    public void close() throws IOException {
        // Their links end with them.
        while (!namespaces.isEmpty()) {
            ip("netns", "delete", namespaces.removeLast());
        }
    }
}
