package io.synap.extension;

import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;

/**
 * The dependencies of extensions, by type: the client, the clock, the network, settings, counters, and the services of other
 * extensions. Thread-safe.
 */
public final class ExtensionContext {
    private final List<Object> components;

    public ExtensionContext(List<?> components) {
        this.components = new CopyOnWriteArrayList<>(components);
    }

    public ExtensionContext copy() {
        return new ExtensionContext(components);
    }

    public void add(Object component) {
        components.add(component);
    }

    /** @throws IllegalStateException if no component has this type */
    public <T> T get(Class<T> type) {
        return find(type).orElseThrow(() -> new IllegalStateException("no component has the type " + type.getName()));
    }

    /** Returns the component of this type. It is absent if it belongs to a disabled extension. */
    public <T> Optional<T> find(Class<T> type) {
        return components.stream().filter(type::isInstance).map(type::cast).findFirst();
    }
}
