namespace Crux.Compose.Tests;

/// <summary>Each project must be read as <c>docker compose config</c> reads it.</summary>
public sealed class OracleTests : IDisposable
{
    private const string Variables = """
        # A comment
        export PLAIN=one two # and a comment
        SPACED = three
        EMPTY=
        HASH=a#b
        SINGLE='${PLAIN} \n it\'s'
        DOUBLE="${PLAIN}\t\"q\" \$HOME \\ \x"
        LINES="first
        second"
        JSON={"a":1}
        APOSTROPHE=it's
        DERIVED=${UNSET:-${SPACED}}
        COLON: four
        TWICE=1
        TWICE=2
        OUTER=from the file
        INHERITED

        """;

    private const string Base = """
        services:
          web:
            image: web:1
            command: serve --old
            environment: [A=1, B=2]
            labels: {a: b}
            ports: ["80:80"]
            volumes: ["./one:/one", "./two:/two"]
            dns: 10.0.0.1
            cap_add: [NET_ADMIN]
            depends_on: [db]
            healthcheck: {test: [CMD, old], interval: 10s}
            logging: {driver: local, options: {a: b}}
          db: {image: db, expose: [1], user: root}
        """;

    private const string Override = """
        services:
          web:
            command: [serve]
            environment: {B: 3, C: 4}
            labels: [c=d]
            ports: ["80:80", "81:81"]
            volumes: ["./other:/one:ro"]
            dns: [10.0.0.2]
            cap_add: [NET_ADMIN, NET_RAW]
            depends_on: {db: {condition: service_healthy}}
            healthcheck: {test: new}
            logging: {driver: syslog}
          db: {expose: !override [2], user: !reset null}
        """;

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("crux-Oracle.");

    public void Dispose() => _folder.Delete(recursive: true);

    [Fact]
    public void Variables_and_env_files()
    {
        Write(".env", Variables);
        Write("more.env", "PLAIN=changed\nMORE=${SPACED}!\nOWN=file\n");
        Write("raw.env", "RAW=\"$a\"\n");
        Write(
            "compose.yaml",
            """
            name: my-${SPACED}
            services:
              web:
                image: web:${TAG:-1}
                env_file: [.env, more.env, {path: absent.env, required: false}, {path: raw.env, format: raw}]
                environment:
                  OWN: own
                  SPACED:
                  UNSET:
                  FORMS: "$PLAIN ${EMPTY-a} ${EMPTY:-b} ${UNSET-c} ${EMPTY+d} ${EMPTY:+e} ${PLAIN:+f} ${EMPTY?g} ${PLAIN:?h} ${OUTER} ${NONE}"
                  ESCAPES: "$$ $$PLAIN $${PLAIN} $ $1 ${UNSET:-{a}b} ${UNSET:-${NONE:-x}y} ${COMPOSE_PROJECT_NAME}"
                  N1: 1.10
                  N2: 007
                  N3: 0x1f
                  N4: 1e3
                  N5: 3000000.0
                  N6: 1_000
                  N7: 12345678901234567890123
                  T1: yes
                  T2: True
                  T3: 2001-01-01
                  T4: 1.2.3
            """
        );
        Compare();
    }

    [Fact]
    public void Anchors_and_short_forms()
    {
        Write(
            "compose.yaml",
            """
            version: "3.8"
            x-one: &one {image: one, restart: always, environment: &variables {A: a}}
            x-two: &two {image: two, user: app}
            services:
              web:
                <<: [*one, *two]
                restart: "no"
                environment: {<<: *variables, B: b}
                command: sh -c 'echo "a b" $$X' "q\"r" a\ b "" && lost
                entrypoint: ""
                ports: ["80", "8000-8001:80-81/udp", "127.0.0.1::5", "9000-9005:90", "[::1]:1:2", 22:22, {target: 3, published: 4}]
                volumes: [/a, "./x/../y:/b:ro", "data:/c/:nocopy", "~/y:/d:rshared", {type: tmpfs, target: /t, tmpfs: {size: 1m}}]
                healthcheck: {test: ls, interval: 1m30s, timeout: 500ms}
                mem_limit: 1.5g
                devices: [/dev/a, "/dev/b:/dev/c:r"]
                extra_hosts: ["a:10.0.0.1", "b=::1"]
                secrets: [key, {source: key, target: /other, mode: 0440}]
                networks: [back]
                tmpfs: /x
                build: {context: ./app, args: [OUTER, A=b]}
            volumes: {data: }
            networks: {back: {internal: true}}
            secrets: {key: {file: ./key}}
            """
        );
        Compare();
    }

    [Fact]
    public void The_override_file_and_several_files()
    {
        Write("compose.yaml", Base);
        Write("compose.override.yaml", Override);
        Write("sub/prod.yaml", "services: {web: {image: 'web:${TAG}', volumes: ['./three:/three']}}");
        Write("prod.env", "TAG=9");
        Compare();
        var options = new ComposeOptions([In("compose.yaml"), In("sub/prod.yaml")])
        {
            ProjectName = "other",
            EnvFiles = [In("prod.env")],
        };
        Compare(options, "-f", "compose.yaml", "-f", "sub/prod.yaml", "-p", "other", "--env-file", "prod.env");
    }

    [Fact]
    public void Extends_include_and_profiles()
    {
        Write("lib/base.yaml", Base);
        Write("part/.env", "PART=inner\nOUTER=loses");
        Write("part/own.env", "FILE=${PART}");
        Write(
            "part/compose.yaml",
            "services: {cache: {image: 'cache:${PART}', user: '${OUTER}', env_file: own.env,\n  environment: [PART], volumes: ['./d:/d', 'vol:/v']}}\nvolumes: {vol: }"
        );
        Write(
            "compose.yaml",
            """
            include: [part/compose.yaml]
            services:
              db: {image: db}
              web: {extends: {file: lib/base.yaml, service: web}, environment: [B=3], volumes: ["./mine:/two"], ports: ["81:81"]}
              worker: {extends: web, command: work, ports: !reset []}
              debug: {image: debug, profiles: [debug]}
              tools: {image: tools, profiles: [tools]}
            """
        );
        Compare();
        Compare(new([In("compose.yaml")]) { Profiles = ["debug"] }, "--profile", "debug");
    }

    [Theory]
    [InlineData("COMPOSE_FILE=compose.yaml:prod.yaml")]
    [InlineData("COMPOSE_FILE=compose.yaml;prod.yaml\nCOMPOSE_PATH_SEPARATOR=;")]
    [InlineData("COMPOSE_FILE=inner/stack.yaml\nFIRST=outer")]
    public void Files_that_a_variable_names(string variables)
    {
        Write(".env", variables);
        Write("compose.yaml", Base);
        Write("compose.override.yaml", Override);
        Write("prod.yaml", "services: {db: {image: prod}}");
        Write("inner/.env", "FIRST=inner\nSECOND=inner");
        Write("inner/stack.yaml", "services: {db: {image: '${FIRST}-${SECOND}', volumes: ['./data:/data']}}");
        Compare();
    }

    private string In(string name) => Path.Join(_folder.FullName, name);

    private void Write(string name, string text)
    {
        Directory.CreateDirectory(Path.GetDirectoryName(In(name))!);
        File.WriteAllText(In(name), text);
    }

    private void Compare(ComposeOptions? options = null, params string[] arguments)
    {
        Assert.SkipWhen(Oracle.Program is null, Oracle.Missing);
        var variables = new Dictionary<string, string>
        {
            ["HOME"] = _folder.FullName,
            ["OUTER"] = "outer",
            ["INHERITED"] = "kept",
        };
        var differences = Oracle.Compare(options ?? new([In("compose.yaml")]), variables, arguments);
        Assert.Equal("", string.Join('\n', differences ?? ["Compose refuses the project."]));
    }
}
