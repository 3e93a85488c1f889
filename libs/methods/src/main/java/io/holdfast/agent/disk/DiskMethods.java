package io.holdfast.agent.disk;

import com.google.auto.service.AutoService;
import io.holdfast.agent.method.Method;
import io.holdfast.agent.stream.MethodProvider;
import java.nio.file.Path;
import java.util.List;

/** The built-in backup methods for disks and guests. */
@AutoService(MethodProvider.class)
public final class DiskMethods implements MethodProvider {
    @Override
    public List<Method> methods(Path home, String version) {
        return List.of(new DiskMethod(version, home), new LibvirtMethod(version, home));
    }
}
