#!/bin/sh -e
psql --command "create role reporting login password '$REPORTING_PASSWORD'"
