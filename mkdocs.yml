# The manual as a site: 'mkdocs serve', or 'mkdocs build --strict'. It needs Debian's mkdocs-material.
site_name: Crux
site_dir: artifacts/site
hooks: [.ci/site.py]
theme:
  name: material
  # The theme would fetch its fonts from another host.
  font: false
  features: [navigation.tabs, navigation.top, search.highlight]
markdown_extensions:
  - pymdownx.highlight
  - pymdownx.superfences
  - toc: {permalink: true}
nav:
  - Home: README.md
  - Tutorial: tutorial/README.md
  - Guides:
      - Installing: guides/installing.md
      - guides/before-production.md
      - guides/compose.md
      - guides/application.md
      - guides/from-nomad.md
      - guides/from-kubernetes.md
      - guides/ingress.md
      - guides/route-options.md
      - guides/load.md
      - guides/shared-address.md
      - guides/deploy-from-ci.md
      - guides/instances.md
      - guides/rotate-a-secret.md
      - guides/survive-a-loss.md
      - guides/postgresql.md
      - guides/backup.md
      - guides/troubleshooting.md
      - guides/patch-machines.md
      - guides/operating.md
      - guides/upgrading.md
      - guides/dashboard.md
      - guides/alerts.md
      - guides/logs.md
      - guides/monitoring.md
      - guides/teams.md
      - guides/peers.md
      - guides/csharp.md
      - guides/other-languages.md
      - guides/testing.md
      - guides/begat.md
  - Concepts:
      - concepts/README.md
      - concepts/running-services.md
      - concepts/containers.md
      - concepts/jobs.md
      - concepts/publishing.md
      - concepts/updates.md
      - concepts/order.md
      - concepts/history.md
      - concepts/safety.md
      - concepts/healing.md
      - concepts/envoys.md
      - concepts/networks.md
      - concepts/connecting.md
      - concepts/volumes.md
      - concepts/two-copies.md
      - concepts/manifests.md
      - concepts/files.md
      - concepts/group-info.md
      - concepts/hordes.md
      - concepts/security.md
      - concepts/size.md
  - Reference:
      - reference/cli.md
      - reference/commands.md
      - reference/command-details.md
      - reference/doctor.md
      - reference/alerts.md
      - reference/khan.md
      - reference/routes.md
      - reference/templates.md
      - reference/instances.md
      - reference/scheduling.md
      - reference/rollouts.md
      - reference/envoys.md
      - reference/containers.md
      - reference/networks.md
      - reference/connections.md
      - reference/volumes.md
      - reference/manifests.md
      - reference/files.md
      - reference/store.md
      - reference/hordes.md
      - reference/security.md
      - reference/api.md
      - reference/s3.md
      - reference/tour.md
      - reference/formats.md
      - reference/protocols/flock.md
      - reference/protocols/registry.md
      - reference/protocols/reeve.md
      - reference/glossary.md
      - figures.md
  - Internals:
      - adr/README.md
      - internals/simulator.md
      - internals/security-tests.md
      - internals/source-terms.md
