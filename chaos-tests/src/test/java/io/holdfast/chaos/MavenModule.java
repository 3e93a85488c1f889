package io.holdfast.chaos;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import javax.xml.parsers.DocumentBuilderFactory;
import javax.xml.parsers.ParserConfigurationException;
import javax.xml.xpath.XPathException;
import javax.xml.xpath.XPathFactory;
import javax.xml.xpath.XPathNodes;
import org.xml.sax.SAXException;

/** A module of this checkout, as the POMs describe it. */
record MavenModule(Path folder) {
    private static final Path ROOT = Path.of("..");

    /** The modules of the product. */
    static List<MavenModule> all() throws IOException {
        return select(ROOT, "/project/modules/module").stream()
                .filter(path -> !path.startsWith("chaos-tests/"))
                .map(path -> new MavenModule(ROOT.resolve(path)))
                .toList();
    }

    static MavenModule named(String name) throws IOException {
        return all().stream()
                .filter(module -> module.name().equals(name))
                .findFirst()
                .orElseThrow();
    }

    String name() {
        return folder.getFileName().toString();
    }

    String topFolder() {
        return ROOT.relativize(folder).getName(0).toString();
    }

    List<Path> sources() throws IOException {
        try (Stream<Path> files = Files.walk(folder.resolve("src/main/java"))) {
            return files.filter(file -> file.toString().endsWith(".java")).toList();
        }
    }

    /** The artifact ids that this module, and the modules below it, declare for run time. */
    Set<String> runtimeDependencies() throws IOException {
        Set<String> names = new TreeSet<>();
        for (MavenModule module : all().reversed()) { // the parent lists each module after those it uses
            if (module.equals(this) || names.contains(module.name())) {
                names.addAll(select(
                        module.folder, "/project/dependencies/dependency[not(scope='test' or optional)]/artifactId"));
            }
        }
        return names;
    }

    List<String> runtimeModules() throws IOException {
        return all().stream()
                .map(MavenModule::name)
                .filter(runtimeDependencies()::contains)
                .toList();
    }

    private static List<String> select(Path folder, String path) throws IOException {
        try {
            var pom = DocumentBuilderFactory.newInstance()
                    .newDocumentBuilder()
                    .parse(folder.resolve("pom.xml").toFile());
            List<String> texts = new ArrayList<>();
            XPathFactory.newInstance()
                    .newXPath()
                    .evaluateExpression(path, pom, XPathNodes.class)
                    .forEach(node -> texts.add(node.getTextContent()));
            return texts;
        } catch (ParserConfigurationException | SAXException | XPathException e) {
            throw new IOException("Cannot read the POM in " + folder, e);
        }
    }
}
