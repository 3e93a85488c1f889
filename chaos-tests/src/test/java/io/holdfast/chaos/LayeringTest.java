package io.holdfast.chaos;

import static com.tngtech.archunit.base.DescribedPredicate.not;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.belongToAnyOf;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAPackage;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAnyPackage;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.classes;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static com.tngtech.archunit.library.dependencies.SlicesRuleDefinition.slices;
import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.base.DescribedPredicate;
import com.tngtech.archunit.core.domain.JavaCall;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.domain.JavaCodeUnit;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption;
import com.tngtech.archunit.lang.ArchCondition;
import com.tngtech.archunit.lang.ConditionEvents;
import com.tngtech.archunit.lang.SimpleConditionEvent;
import io.holdfast.drill.process.SystemCommand;
import java.io.IOException;
import java.net.http.HttpClient;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Which modules, packages and libraries may depend on which. Maven itself refuses cycles between modules. */
@Tag("slow")
@Tag("gate")
class LayeringTest {
    /** The packages of the server, in order: each uses only those before it. */
    private static final List<String> SERVER_PACKAGES = List.of(
            "state",
            "jobs",
            "schedule",
            "grouprestore",
            "plans",
            "methods",
            "view",
            "health",
            "site",
            "stores",
            "retention",
            "vaults",
            "continuous",
            "roaming",
            "history",
            "rehearsal",
            "alerts",
            "recovery",
            "merge",
            "service",
            "access",
            "audit",
            "server");

    /** The top-level folders, in order: each uses only those before it. CONTRIBUTING.md has the same map. */
    private static final List<String> FOLDERS = List.of(
            "standard mode-switch node-api libs media-agent replication catalog-replica owner-portal cli server cluster-node chaos-tests"
                    .split(" "));

    /** The packages in the agent's jar. */
    private static final String[] AGENT = {
        in("standard"), in("common"), "io.holdfast.chunk", in("transport"), in("storage.client"), in("agent")
    };

    /** What a pure value or decision must not name: the world is at the edges. */
    private static final Set<String> WORLD = Set.of(
            "java.time.Clock#systemUTC",
            "java.time.Clock#systemDefaultZone",
            "java.time.Clock#system",
            "java.time.InstantSource#system",
            "java.time.Instant#now",
            "java.time.LocalDate#now",
            "java.time.LocalTime#now",
            "java.time.LocalDateTime#now",
            "java.time.ZonedDateTime#now",
            "java.time.OffsetDateTime#now",
            "java.time.ZoneId#systemDefault",
            "java.lang.System#currentTimeMillis",
            "java.lang.System#nanoTime",
            "java.lang.System#getenv",
            "java.lang.System#getProperty",
            "java.lang.Math#random",
            "java.util.UUID#randomUUID",
            "java.util.concurrent.ThreadLocalRandom#current",
            "java.util.random.RandomGenerator#getDefault",
            "java.util.random.RandomGenerator#of");

    private static JavaClasses product;

    @BeforeAll
    static void readTheClasses() {
        product = new ClassFileImporter()
                .withImportOption(ImportOption.Predefined.DO_NOT_INCLUDE_TESTS)
                .withImportOption(location -> !location.contains("/target/test-jar/"))
                .importPackages("io.holdfast", "gg.jte.generated.portal");
    }

    private static String in(String module) {
        return "io.holdfast." + module + "..";
    }

    @Test
    void theRulesSeeEveryModule() throws IOException {
        assertThat(classNames()).as("a rule about no classes always holds").allMatch(product::contain);
    }

    @Test
    void theTopLevelFoldersFormLayers() throws IOException {
        for (MavenModule module : MavenModule.all()) {
            List<String> allowed = FOLDERS.subList(0, FOLDERS.indexOf(module.topFolder()) + 1);
            for (String used : module.runtimeModules()) {
                assertThat(MavenModule.named(used).topFolder())
                        .as("%s uses %s", module.name(), used)
                        .isIn(allowed);
            }
        }
    }

    @Test
    void packagesHaveNoCycles() {
        slices().matching("io.holdfast.(**)").should().beFreeOfCycles().check(product);
    }

    @Test
    void noSimpleNameIsUsedTwice() throws IOException {
        assertThat(classNames())
                .map(name -> name.substring(name.lastIndexOf('.')))
                .doesNotHaveDuplicates();
    }

    @Test
    void noModuleIsMuchLongerThanThirtyThousandLines() throws IOException {
        for (MavenModule module : MavenModule.all()) {
            long lines = 0;
            for (Path source : module.sources()) {
                lines += Files.readAllLines(source).size();
            }
            assertThat(lines).as("main code of %s", module.name()).isLessThan(31_000);
        }
    }

    @Test
    void theCommandDependsOnNoServerAndNoAgent() throws IOException {
        assertThat(MavenModule.named("cli").runtimeDependencies())
                .contains("picocli", "grpc-api")
                .noneMatch(name -> name.matches("(ratis|micronaut|ignite).*|storage-service|media-agent"));
    }

    @Test
    void theAgentCarriesNoStorageServer() throws IOException {
        assertThat(MavenModule.named("media-agent").runtimeModules())
                .containsOnly(
                        "standard",
                        "common",
                        "chunk-store",
                        "transport",
                        "storage-client",
                        "method-api",
                        "methods",
                        "database-methods",
                        "agent-formats");
        noClasses()
                .that()
                .resideInAnyPackage(AGENT)
                .should()
                .dependOnClassesThat(resideInAnyPackage(in("chunk.folder"), in("chunk.bucket"), in("chunk.gc")))
                .because("the agent's jar leaves these packages out")
                .check(product);
    }

    @ParameterizedTest
    @ValueSource(strings = {"catalog-replica", "replication", "site-grid", "jobs", "health", "coordinator", "rest-api"})
    void theServersPartsNeedNeitherTheAgentNorAFrontEnd(String module) throws IOException {
        assertThat(MavenModule.named(module).runtimeModules())
                .doesNotContain("media-agent", "methods", "cli", "console");
    }

    @Test
    void aPackageOfTheServerUsesOnlyThoseBeforeIt() {
        for (int i = 0; i < SERVER_PACKAGES.size(); i++) {
            String room = in("node." + SERVER_PACKAGES.get(i));
            assertThat(product.stream().filter(resideInAPackage(room))).as(room).isNotEmpty();
            String[] later = SERVER_PACKAGES.subList(i + 1, SERVER_PACKAGES.size()).stream()
                    .map(r -> in("node." + r))
                    .toArray(String[]::new);
            noClasses()
                    .that()
                    .resideInAPackage(room)
                    .should()
                    .dependOnClassesThat(resideInAnyPackage(later))
                    .allowEmptyShould(true)
                    .because("whoever changes a package has to know only those before it")
                    .check(product);
        }
    }

    @Test
    void nobodyElseUsesThePackagesOfTheServer() {
        noClasses()
                .that()
                .resideOutsideOfPackages(
                        SERVER_PACKAGES.stream().map(r -> in("node." + r)).toArray(String[]::new))
                .should()
                .dependOnClassesThat(resideInAnyPackage(
                        SERVER_PACKAGES.stream().map(r -> in("node." + r)).toArray(String[]::new)))
                .because("commands and integrations know a node by its API alone")
                .check(product);
    }

    @Test
    void aCommandThatAsksAClusterNamesNothingOfItsMachine() {
        Set<String> machine = Set.of(
                "Path#of",
                "Paths#get",
                "File#<init>",
                "System#in",
                "System#getenv",
                "System#console",
                "System#exit",
                "ProcessBuilder#<init>");
        noClasses()
                .that()
                .areAssignableTo("io.holdfast.node.cli.support.ApiCommand")
                .and() // the console always gives the first a file, and does not offer the second
                .haveNameNotMatching(".*\\.(Apply|Readmit)Command")
                .should()
                .accessTargetWhere(DescribedPredicate.describe(
                        "it is one of " + machine,
                        access -> machine.contains(access.getTargetOwner().getSimpleName() + "#" + access.getName())))
                .because("the console runs it inside a node, for people who must not read that")
                .check(product);
    }

    @Test
    void theStandardNeedsOnlyTheJdkAndAJsonParser() {
        onlyNeeds("standard", "java..", "org.jspecify..", "com.fasterxml.jackson.core..")
                .because("another vendor must be able to take the standard without the libraries of our programs")
                .check(product);
    }

    @Test
    void theApiAndItsClientStayLight() {
        for (String part : List.of("node.api", "node.client")) {
            onlyNeeds(part, "java..", "javax..", "org.jspecify..", "com.fasterxml..", in("standard"), in("node.api"))
                    .because("whoever only asks a node must not need the jars of a server")
                    .check(product);
        }
    }

    @Test
    void thePortalNeedsOnlyTheApiAndTheWebKit() throws IOException {
        Set<String> allowed = new HashSet<>(MavenModule.named("web-kit").runtimeModules());
        assertThat(allowed).containsOnly("node-api", "standard", "common", "transport", "chunk-store");
        allowed.add("web-kit");
        assertThat(MavenModule.named("owner-portal").runtimeModules()).hasSameElementsAs(allowed);
    }

    @Test
    void theModeSwitchNeedsTheStandardAlone() {
        onlyNeeds("modeswitch", "java..", "org.jspecify..", in("standard"))
                .because("decisions are proved by simulation, so nothing else may decide them")
                .check(product);
    }

    private static com.tngtech.archunit.lang.ArchRule onlyNeeds(String module, String... more) {
        DescribedPredicate<JavaClass> allowed = resideInAnyPackage(more).or(resideInAPackage(in(module)));
        return classes()
                .that()
                .resideInAPackage(in(module))
                .should()
                .onlyDependOnClassesThat(allowed.or(DescribedPredicate.describe("primitive", JavaClass::isPrimitive)));
    }

    @Test
    void ratisHasOneHome() {
        noClasses()
                .that()
                .resideOutsideOfPackage(in("replication"))
                .should()
                .dependOnClassesThat(resideInAPackage("org.apache.ratis.."))
                .because("replication is the one home of Ratis: it can be replaced in one place")
                .check(product);
        noClasses()
                .that()
                .resideInAnyPackage(in("replication.ship"), in("replication.state"), in("replication.site"))
                .should()
                .dependOnClassesThat(resideInAPackage("org.apache.ratis.."))
                .allowEmptyShould(true)
                .because("shipping, state and site RPC outlive any Raft library ")
                .check(product);
    }

    @Test
    void databasesHaveTwoHomes() {
        noClasses()
                .that()
                .resideOutsideOfPackages(in("catalog"), in("portal.ledger"))
                .should()
                .dependOnClassesThat(resideInAnyPackage(
                        "io.micronaut.data..",
                        "org.mariadb..",
                        "org.sqlite..",
                        "org.flywaydb..",
                        "com.zaxxer.hikari..",
                        "java.sql.."))
                .because("the catalog and the portal's ledger are the two homes of Micronaut Data and of the databases")
                .check(product);
    }

    @Test
    void theAwsSdkHasOneHome() {
        noClasses()
                .that()
                .resideOutsideOfPackage(in("objectstore"))
                .should()
                .dependOnClassesThat(resideInAnyPackage("software.amazon..", in("objectstore")))
                .because("agents do not get the SDK, and a server without a bucket loads none of it")
                .check(product);
    }

    @Test
    void theAzureSdkHasOneHome() {
        noClasses()
                .that()
                .resideOutsideOfPackage(in("azure"))
                .should()
                .dependOnClassesThat(resideInAnyPackage("com.azure..", in("azure")))
                .because("a server without a container loads none of it")
                .check(product);
    }

    @Test
    void igniteHasOneHome() {
        noClasses()
                .that()
                .resideOutsideOfPackage(in("grid"))
                .should()
                .dependOnClassesThat(resideInAnyPackage("org.apache.ignite..", in("grid")))
                .because("it is on no class path, and a server without a pool loads none of it")
                .check(product);
    }

    @Test
    void igniteAndTheJdkAreUsedThroughTheirPublicInterfaces() throws IOException {
        noClasses()
                .should()
                .dependOnClassesThat(
                        resideInAnyPackage("org.apache.ignite..internal..", "sun.misc..", "jdk.internal.."))
                .check(product);
        // Nor by name.
        try (Stream<Path> files =
                Files.walk(MavenModule.named("site-grid").folder().resolve("src/main/java"))) {
            for (Path file : files.filter(Files::isRegularFile).toList()) {
                assertThat(Files.readString(file))
                        .as("%s", file)
                        .doesNotContain("Unsafe", ".internal.", "setAccessible");
            }
        }
    }

    @Test
    void theAgentStaysSmall() {
        noClasses()
                .that()
                .resideInAnyPackage(AGENT)
                .should()
                .dependOnClassesThat(resideInAnyPackage(
                        "org.apache.ratis..",
                        "org.apache.ignite..",
                        "io.micronaut..",
                        "com.fasterxml.jackson.annotation..",
                        "com.fasterxml.jackson.databind..",
                        "java.sql.."))
                .because("the agent's jar runs on every client, which may have little memory")
                .check(product);
    }

    @Test
    void aMethodOfTheAgentNeedsNoFiles() {
        noClasses()
                .that()
                .resideInAnyPackage(in("agent.piece"), in("agent.method"))
                .should()
                .dependOnClassesThat(resideInAnyPackage(in("agent.files"), "java.nio.file.."))
                .because("a database or a device is backed up without a file system")
                .check(product);
        noClasses()
                .that()
                .resideInAPackage(in("agent.piece"))
                .should()
                .dependOnClassesThat(resideInAPackage(in("agent.method")))
                .because("a piece is written and read in one way, whichever method asks")
                .check(product);
    }

    @Test
    void anAgentThatDoesNotRoamOnlyListensUntilAJobIsOrdered() {
        noClasses()
                .that()
                .resideInAnyPackage(in("agent"), in("storage.client"))
                .and()
                .haveNameNotMatching(".*[.]AgentServer([$].*)?")
                .and() // it asks an application, when a node orders a plan's check
                .haveNameNotMatching(".*[.]ApplicationProbe")
                .and() // they know Unix sockets alone
                .haveNameNotMatching(".*[.]Nbd(Client|Server|Connection)([$].*)?")
                .should()
                .dependOnClassesThat(DescribedPredicate.describe(
                        "open a connection, or wake by themselves",
                        c -> Set.of(
                                        "io.holdfast.transport.tls.ChannelCache",
                                        "io.grpc.ManagedChannelBuilder",
                                        "java.net.Socket",
                                        "java.net.http.HttpClient",
                                        "java.nio.channels.SocketChannel",
                                        "java.util.Timer",
                                        "java.util.concurrent" + ".ScheduledExecutorService")
                                .contains(c.getName())))
                .because("an agent that lost its server must not choose another by itself")
                .check(product);
        classes()
                .that()
                .resideInAPackage(in("agent"))
                .should(askForAStorageOnlyIn(Set.of(
                        "io.holdfast.agent.service.JobTaskFactory#storageClient",
                        "io.holdfast.agent.service.RehearsalService$Sample#run")))
                .because("these run an order, and dial the storage that it names")
                .check(product);
    }

    private static ArchCondition<JavaClass> askForAStorageOnlyIn(Set<String> orders) {
        return new ArchCondition<>("ask for a channel to a storage only in " + orders) {
            @Override
            public void check(JavaClass item, ConditionEvents events) {
                for (JavaCodeUnit unit : item.getCodeUnits()) {
                    for (JavaCall<?> call : unit.getCallsFromSelf()) {
                        String owner = call.getTargetOwner().getName();
                        if (call.getTarget().getName().equals("storageChannels")
                                && owner.endsWith("Service$Options")
                                && !orders.contains(item.getName() + "#" + unit.getName())) {
                            events.add(SimpleConditionEvent.violated(item, call.getDescription()));
                        }
                    }
                }
            }
        };
    }

    @Test
    void pureModulesNameNoClockChanceFileSocketOrThread() {
        noClasses()
                .that()
                .resideInAnyPackage(in("standard"), in("modeswitch"))
                .should()
                .dependOnClassesThat(resideInAnyPackage(
                                "java.io..",
                                "java.nio.file..",
                                "java.nio.channels..",
                                "java.net..",
                                "java.util.concurrent..")
                        .and(not(harmless())))
                .orShould()
                .dependOnClassesThat(DescribedPredicate.describe(
                        "are a source of chance or a thread",
                        c -> Set.of(
                                        "java.util.Random",
                                        "java.util.SplittableRandom",
                                        "java.security.SecureRandom",
                                        "java.lang.Thread")
                                .contains(c.getName())))
                .because("what decides must give the same answer in a simulation and in a disaster")
                .check(product);
        classes()
                .that()
                .resideInAnyPackage(in("standard"), in("modeswitch"))
                .should(notCallTheWorld())
                .because("time and chance are passed in, so that a seed replays every decision")
                .check(product);
    }

    private static DescribedPredicate<JavaClass> harmless() {
        Set<String> names = Set.of(
                "java.io.Serializable",
                "java.io.IOException",
                "java.io.UncheckedIOException",
                "java.io.ByteArrayOutputStream",
                "java.io.ByteArrayInputStream",
                "java.util.concurrent.TimeUnit");
        return DescribedPredicate.describe("harmless", c -> names.contains(c.getName()));
    }

    private static ArchCondition<JavaClass> notCallTheWorld() {
        return new ArchCondition<>("call no clock, chance or environment") {
            @Override
            public void check(JavaClass item, ConditionEvents events) {
                for (JavaCodeUnit unit : item.getCodeUnits()) {
                    for (JavaCall<?> call : unit.getCallsFromSelf()) {
                        String target = call.getTargetOwner().getName() + "#"
                                + call.getTarget().getName();
                        if (WORLD.contains(target)) {
                            events.add(SimpleConditionEvent.violated(item, call.getDescription()));
                        }
                    }
                }
            }
        };
    }

    @Test
    void theCheckersShareNoCodeWithTheProduct() {
        noClasses()
                .that()
                .resideInAnyPackage(in("drill.tree"), in("chaos.fault"))
                .should()
                .dependOnClassesThat(resideInAPackage("io.holdfast..")
                        .and(not(resideInAnyPackage(in("drill.tree"), in("chaos.fault"))))
                        .and(not(belongToAnyOf(SystemCommand.class))))
                .because("a mistake made twice by the same code would compare as equal")
                .check(product);
    }

    @Test
    void theDrillSeesTheClusterFromOutside() {
        noClasses()
                .that()
                .resideInAnyPackage(in("drill"), in("chaos"))
                .should()
                .dependOnClassesThat(resideInAPackage("io.holdfast..")
                        .and(not(resideInAnyPackage(
                                in("chaos"),
                                in("drill"),
                                in("node.cli"),
                                "io.holdfast.node.api",
                                in("standard"),
                                in("chunk")))))
                .because("the drill is only the script of commands that a person could type")
                .check(product);

        noClasses()
                .that()
                .resideInAnyPackage(in("drill"), in("chaos"))
                .and()
                .doNotHaveSimpleName("StoreDifference")
                .should()
                .dependOnClassesThat(resideInAPackage(in("chunk")))
                .because("only the count of missing bytes is read from the stores' own indexes")
                .check(product);
    }

    @Test
    void nothingButTheCommandUsesTheChaos() {
        noClasses()
                .that()
                .resideOutsideOfPackages(in("drill"), in("chaos"))
                .should()
                .dependOnClassesThat(resideInAnyPackage(in("drill"), in("chaos")))
                .because("a program must run without the tools that break it")
                .check(product);
    }

    @Test
    void noTestModuleIsShipped() throws IOException {
        for (MavenModule module : MavenModule.all()) {
            assertThat(module.runtimeDependencies()).doesNotContain("chaos-tests", "chaos-harness");
        }
        assertThat(product.containPackage("io.holdfast.harness.bug")).isFalse();
    }

    @Test
    void everyOutsideServerIsReachedThroughTheProxy() {
        noClasses()
                .that()
                .doNotHaveSimpleName("ProxyEnvironment")
                .and()
                .doNotHaveSimpleName("TlsIdentity")
                .should()
                .callMethod(HttpClient.class, "newBuilder")
                .orShould()
                .callMethod(HttpClient.class, "newHttpClient")
                .because("the JDK ignores HTTPS_PROXY, and only the cluster's own nodes need none")
                .check(product);
    }

    @Test
    void noStrangersKeyIsParsedUnseen() {
        noClasses()
                .that()
                .resideOutsideOfPackage(in("chunk"))
                .and()
                .doNotHaveSimpleName("DerValidator")
                .should()
                .dependOnClassesThat()
                .haveSimpleName("X509EncodedKeySpec")
                .because("the JDK can parse one for ever; the chunk store reads only bare points and sealed keys")
                .check(product);
    }

    private static List<Path> sources() throws IOException {
        List<Path> sources = new ArrayList<>();
        for (MavenModule module : MavenModule.all()) {
            sources.addAll(module.sources());
        }
        assertThat(sources).hasSizeGreaterThan(100);
        return sources;
    }

    /** Nobody can tell at a glance which text a thief has chosen. The name of an enum's constant is none. */
    @Test
    void noTextIsLoweredOrNormalisedInQuadraticTime() throws IOException {
        Pattern slow = Pattern.compile("(?<!name\\(\\)|Ascii|Character)(\\.|::)toLowerCase|Normalizer\\.normalize");
        for (Path source : sources()) {
            if (!source.endsWith("standard/Letters.java")) {
                assertThat(slow.matcher(Files.readString(source).replaceAll("\\s", ""))
                                .find())
                        .as("%s does without Letters", source)
                        .isFalse();
            }
        }
    }

    @Test
    void aLongClassSaysWhyItIsOne() throws IOException {
        List<Path> unexplained = new ArrayList<>();
        for (Path source : sources()) {
            String text = Files.readString(source);
            if (text.lines().count() > 700 && !text.contains("<p>Longer than 700 lines because")) {
                unexplained.add(source);
            }
        }
        assertThat(unexplained)
                .as("split them, or say in their Javadoc why not")
                .isEmpty();
    }

    private static List<String> classNames() throws IOException {
        return sources().stream()
                .map(file -> file.toString()
                        .replaceAll(".*/src/main/java/|[.]java$", "")
                        .replace('/', '.'))
                .filter(name -> !name.endsWith("package-info"))
                .toList();
    }
}
