package io.holdfast.node.init;

import io.holdfast.common.InputFiles;
import io.holdfast.standard.Json;
import io.holdfast.standard.JsonView;
import io.holdfast.standard.Resource;
import io.holdfast.standard.ResourceFormat;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;

/**
 * The file of initial resources that a cluster's first leader loads into the empty resource DB.
 *
 * <pre>{@code {"holdfastResources": 1, "resources": [ ... as ResourceFormat ... ]}}</pre>
 */
public final class ResourceSeedFile {
    private static final String VERSION_KEY = "holdfastResources";

    private ResourceSeedFile() {}

    public static String print(List<Resource> resources) {
        return Json.object()
                        .put(VERSION_KEY, 1)
                        .put(
                                "resources",
                                Json.array(resources.stream()
                                        .map(ResourceFormat::toJson)
                                        .toList()))
                        .build()
                        .pretty()
                + "\n";
    }

    public static List<Resource> read(Path file) throws IOException {
        JsonView root = Json.parse(InputFiles.readText(file)).view();
        if (root.intValue(VERSION_KEY) != 1) {
            throw root.get(VERSION_KEY).refuse("version 1");
        }
        return root.list("resources").stream().map(ResourceFormat::fromJson).toList();
    }
}
