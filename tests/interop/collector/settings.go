// The command `settings` prints every setting of every type, with its Go type and its default.
package main

import (
	"encoding"
	"encoding/json"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"
	"time"

	"go.opentelemetry.io/collector/component"
	"go.opentelemetry.io/collector/otelcol"
)

// Prometheus reads the settings of the first by other tags. Most of the second's are for detectors of clouds.
var notWalked = []string{"receivers/prometheus", "processors/resource_detection"}

func printSettings(all otelcol.Factories) {
	printSection("receivers", all.Receivers)
	printSection("processors", all.Processors)
	printSection("connectors", all.Connectors)
	printSection("exporters", all.Exporters)
	printSection("extensions", all.Extensions)
}

func printSection[F component.Factory](section string, factories map[component.Type]F) {
	byName := map[string]F{} // The argument has some factories under an older name too.
	for _, factory := range factories {
		byName[factory.Type().String()] = factory
	}
	for _, name := range slices.Sorted(maps.Keys(byName)) {
		if slices.Contains(notWalked, section+"/"+name) {
			continue
		}
		fmt.Println(section, name)
		walk("", reflect.ValueOf(byName[name].CreateDefaultConfig()), nil)
	}
}

// A path has slashes between its keys, "[]" for the items of a list, and "*" for the keys of a map.
func walk(path string, value reflect.Value, around []reflect.Type) {
	kind, its := value.Kind(), value.Type()
	switch {
	case slices.Contains(around, its):
	case kind == reflect.Pointer && !value.IsNil():
		walk(path, value.Elem(), around)
	case kind == reflect.Pointer && hasSettings(its):
		walk(path, reflect.New(its.Elem()).Elem(), around)
	case strings.HasPrefix(its.Name(), "Optional["):
		// Such a section is off until it is named, unless the defaults have it.
		fmt.Printf("  %s section %t\n", path[1:], value.Addr().MethodByName("HasValue").Call(nil)[0].Bool())
		inner := value.FieldByName("value")
		walk(path, reflect.NewAt(inner.Type(), inner.Addr().UnsafePointer()).Elem(), around)
	case !hasSettings(its):
		fmt.Printf("  %s %s %s\n", path[1:], nameOf(its), defaultOf(value))
	case kind == reflect.Slice:
		walk(path+"/[]", reflect.New(its.Elem()).Elem(), around)
	case kind == reflect.Map:
		walk(path+"/*", reflect.New(its.Elem()).Elem(), around)
	default:
		walkFields(path, value, append(around, its))
	}
}

func walkFields(path string, value reflect.Value, around []reflect.Type) {
	for i := range value.NumField() {
		field := value.Type().Field(i)
		name, options, _ := strings.Cut(field.Tag.Get("mapstructure"), ",")
		switch {
		case name == "-" || strings.Contains(options, "remain") || !field.IsExported() && !field.Anonymous:
		case strings.Contains(options, "squash"):
			walk(path, value.Field(i), around)
		case name == "":
			walk(path+"/"+strings.ToLower(field.Name), value.Field(i), around)
		default:
			walk(path+"/"+name, value.Field(i), around)
		}
	}
}

func isText(its reflect.Type) bool {
	return reflect.PointerTo(its).Implements(reflect.TypeFor[encoding.TextUnmarshaler]())
}

func hasSettings(its reflect.Type) bool {
	switch its.Kind() {
	case reflect.Pointer, reflect.Slice, reflect.Map:
		return its.Name() != "MapList" && hasSettings(its.Elem())
	}
	// Each operator has other settings, which no type shows.
	return its.Kind() == reflect.Struct && !isText(its) && its.String() != "operator.Config"
}

func nameOf(its reflect.Type) string {
	switch kind := its.Kind(); {
	case its == reflect.TypeFor[time.Duration]():
		return "duration"
	case its.Name() == "MapList":
		return "map:string"
	case kind == reflect.Pointer:
		return nameOf(its.Elem())
	case isText(its):
		return "string"
	case kind == reflect.Slice:
		return "list:" + nameOf(its.Elem())
	case kind == reflect.Map:
		return "map:" + nameOf(its.Elem())
	default:
		return strings.TrimRight(strings.TrimPrefix(kind.String(), "u"), "0123456789")
	}
}

func defaultOf(value reflect.Value) []byte {
	shown := value.Addr().Interface()
	if duration, is := value.Interface().(time.Duration); is {
		shown = duration.String()
	} else if value.Kind() == reflect.String {
		shown = value.String() // A secret would hide even its empty default.
	}
	text, _ := json.Marshal(shown)
	return text
}
