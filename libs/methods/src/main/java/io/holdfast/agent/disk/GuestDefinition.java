package io.holdfast.agent.disk;

import io.holdfast.agent.piece.JobFailed;
import java.io.IOException;
import java.io.StringReader;
import java.io.StringWriter;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import javax.xml.parsers.DocumentBuilder;
import javax.xml.parsers.DocumentBuilderFactory;
import javax.xml.parsers.ParserConfigurationException;
import javax.xml.transform.TransformerException;
import javax.xml.transform.TransformerFactory;
import javax.xml.transform.dom.DOMSource;
import javax.xml.transform.stream.StreamResult;
import javax.xml.xpath.XPathConstants;
import javax.xml.xpath.XPathExpressionException;
import javax.xml.xpath.XPathFactory;
import org.w3c.dom.Element;
import org.w3c.dom.Node;
import org.w3c.dom.NodeList;
import org.xml.sax.InputSource;
import org.xml.sax.SAXException;
import org.xml.sax.helpers.DefaultHandler;

/** A guest's libvirt domain XML. Mutable, for a restore. */
final class GuestDefinition {
    private static final String WRITABLE_DISKS_XPATH = "devices/disk[@device='disk' and source and not(readonly)]";

    private final Element domain;

    /**
     * A disk or other medium.
     *
     * @param name its target, such as {@code vda}
     * @param path its file or device; empty for a pool's volume or a network disk
     */
    record Disk(String name, String format, String path, String pool, String volume, boolean encrypted) {}

    GuestDefinition(String xml) throws JobFailed {
        this.domain = parse(xml);
    }

    private static Element parse(String xml) throws JobFailed {
        try {
            DocumentBuilderFactory factory = DocumentBuilderFactory.newDefaultInstance();
            factory.setFeature("http://apache.org/xml/features/disallow-doctype-decl", true);
            DocumentBuilder parser = factory.newDocumentBuilder();
            parser.setErrorHandler(new DefaultHandler()); // keeps the parser from printing errors
            return parser.parse(new InputSource(new StringReader(xml))).getDocumentElement();
        } catch (ParserConfigurationException | SAXException | IOException e) {
            throw new JobFailed("The guest's definition cannot be read: " + e.getMessage());
        }
    }

    private static List<Node> nodes(Node from, String xpath) {
        try {
            NodeList found = (NodeList)
                    XPathFactory.newDefaultInstance().newXPath().evaluate(xpath, from, XPathConstants.NODESET);
            return IntStream.range(0, found.getLength()).mapToObj(found::item).toList();
        } catch (XPathExpressionException e) {
            throw new IllegalArgumentException(xpath, e);
        }
    }

    private static String value(Node from, String xpath) {
        return nodes(from, xpath).stream().map(Node::getTextContent).findFirst().orElse("");
    }

    /** The first text at an XPath below {@code domain}; empty if there is none. */
    String value(String xpath) {
        return value(domain, xpath);
    }

    List<String> values(String xpath) {
        return nodes(domain, xpath).stream()
                .map(Node::getTextContent)
                .distinct()
                .toList();
    }

    boolean has(String xpath) {
        return !nodes(domain, xpath).isEmpty();
    }

    void set(String xpath, String text) {
        nodes(domain, xpath).forEach(node -> node.setTextContent(text));
    }

    List<Disk> readOnlyMedia() {
        return disks("devices/disk[source and readonly]");
    }

    /** The disks that the guest can write. */
    List<Disk> disks() {
        return disks(WRITABLE_DISKS_XPATH);
    }

    private List<Disk> disks(String xpath) {
        return nodes(domain, xpath).stream()
                .map(disk -> new Disk(
                        value(disk, "target/@dev"),
                        Optional.of(value(disk, "driver/@type"))
                                .filter(type -> !type.isEmpty())
                                .orElse(QemuImage.RAW_FORMAT),
                        value(disk, "source/@file | source/@dev"),
                        value(disk, "source/@pool"),
                        value(disk, "source/@volume"),
                        !nodes(disk, ".//encryption").isEmpty()))
                .toList();
    }

    /** Turns the guest into a copy that can run beside the original, with a new UUID and new MAC addresses. */
    void rename(String name) {
        set("name", name);
        remove("hwuuid");
        setUuid(UUID.randomUUID().toString());
        remove(domain, "devices/interface/mac | devices/interface/target");
    }

    void setUuid(String uuid) {
        remove(domain, "uuid | sysinfo/system/entry[@name='uuid']");
        add(domain, "uuid").setTextContent(uuid);
    }

    void setNvram(Path file) {
        nodes(domain, "os[not(nvram)]").forEach(os -> add((Element) os, "nvram"));
        nodes(domain, "os/nvram").forEach(nvram -> ((Element) nvram).removeAttribute("type"));
        set("os/nvram", file.toString());
    }

    /** Removes an emulated TPM's custom state path, so that a copy cannot overwrite the original's state. */
    void detachTpm() {
        remove("devices/tpm/backend[@type='emulator']/source");
    }

    /**
     * Points the disks to restored qcow2 files. Other writable disks are removed, so that a copy cannot write to the
     * original's.
     *
     * @param present the read-only media that this host has
     * @param warn receives a warning for each disk that the guest loses
     */
    void setDisks(Map<String, Path> images, List<String> present, Consumer<String> warn) {
        List<String> unused = new ArrayList<>(images.keySet());
        for (Node node : nodes(domain, "devices/disk[source]")) {
            Element disk = (Element) node;
            String name = value(disk, "target/@dev");
            Path image = images.get(name);
            if (image != null) {
                unused.remove(name);
                if (!nodes(disk, ".//encryption").isEmpty()) {
                    warn.accept("Disk %s was encrypted by QEMU, and is restored without that".formatted(name));
                }
                remove(disk, "source | backingStore | auth | encryption | shareable");
                disk.setAttribute("type", "file");
                add(disk, "source").setAttribute("file", image.toString());
                nodes(disk, "driver/@type").forEach(type -> type.setTextContent(QemuImage.QCOW2));
            } else if (!present.contains(name)) {
                warn.accept("Disk %s is not in this backup, and the guest is restored without it".formatted(name));
                disk.setAttribute("type", "file");
                remove(disk, disk.getAttribute("device").equals("cdrom") ? "source | backingStore" : ".");
            }
        }
        unused.forEach(name ->
                warn.accept("Disk %s was attached only to the running guest. It is restored as %s, and not attached"
                        .formatted(name, images.get(name))));
    }

    /** Makes QEMU pause the guest instead of passing it an I/O error, on which its file systems would give up. */
    void pauseOnDiskErrors() {
        setAttribute(WRITABLE_DISKS_XPATH + "/driver", "error_policy", "stop");
        setAttribute(WRITABLE_DISKS_XPATH + "/driver", "rerror_policy", "stop");
    }

    void setAttribute(String xpath, String name, String value) {
        nodes(domain, xpath).forEach(element -> ((Element) element).setAttribute(name, value));
    }

    void removeAttribute(String xpath, String name) {
        nodes(domain, xpath).forEach(element -> ((Element) element).removeAttribute(name));
    }

    /** Adds XML elements to each element at an XPath. */
    void append(String xpath, String elements) throws JobFailed {
        List<Node> children = nodes(parse("<list>" + elements + "</list>"), "*");
        for (Node parent : nodes(domain, xpath)) {
            children.forEach(
                    child -> parent.appendChild(domain.getOwnerDocument().importNode(child, true)));
        }
    }

    /** Removes the child elements with other names, or of another namespace, from each element at an XPath. */
    void keepOnly(String xpath, List<String> names) {
        nodes(domain, xpath + "/*").stream()
                .filter(child -> !names.contains(child.getNodeName()) || ((Element) child).hasAttribute("xmlns"))
                .forEach(child -> child.getParentNode().removeChild(child));
    }

    void remove(String xpath) {
        remove(domain, xpath);
    }

    private static void remove(Node from, String xpath) {
        nodes(from, xpath).forEach(node -> node.getParentNode().removeChild(node));
    }

    private static Element add(Element parent, String name) {
        return (Element) parent.appendChild(parent.getOwnerDocument().createElement(name));
    }

    String xml() {
        StringWriter text = new StringWriter();
        try {
            TransformerFactory.newDefaultInstance()
                    .newTransformer()
                    .transform(new DOMSource(domain), new StreamResult(text));
        } catch (TransformerException e) {
            throw new IllegalStateException(e);
        }
        return text.toString();
    }
}
