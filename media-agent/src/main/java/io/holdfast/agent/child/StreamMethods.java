package io.holdfast.agent.child;

import io.holdfast.agent.database.DatabaseMethods;
import io.holdfast.agent.disk.DiskMethod;
import io.holdfast.agent.disk.LibvirtMethod;
import io.holdfast.agent.method.Method;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** The built-in methods other than the file methods. Used by both the agent and its child processes. */
public final class StreamMethods {
    private StreamMethods() {}

    public static List<Method> builtIn(Path dataDir, String version) {
        List<Method> methods = new ArrayList<>(DatabaseMethods.methods(dataDir, version));
        methods.add(new DiskMethod(version, dataDir));
        methods.add(new LibvirtMethod(version, dataDir));
        return methods;
    }
}
